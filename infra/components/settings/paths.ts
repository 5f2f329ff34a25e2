// Reads and replaces nested settings.

export type Path = readonly string[];

export const isMapping = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

export const valueAt = (whole: unknown, path: Path): unknown =>
  path.reduce((part, key) => (isMapping(part) ? part[key] : undefined), whole);

/** Returns a copy. */
export function withValueAt<T>(whole: T, [key, ...rest]: Path, value: unknown): T {
  if (key === undefined) return value as T;
  return { ...whole, [key]: withValueAt(valueAt(whole, [key]), rest, value) };
}
