// Finds unknown fields in the Kubernetes objects that the configuration passes on unchanged. The
// API server can drop such a field without an error. A newer Kubernetes may know it, so only one
// that resembles a known field is rejected. The chart's _field-checks.tpl mirrors this file.
import { KUBERNETES_FIELDS } from './kubernetes-fields.ts';
import { valueAt } from './no-effect.ts';
import type { ClusterConfig } from './shape.ts';
import { VERBATIM_KEYS } from './verbatim-keys.ts';

type Path = (string | number)[];

interface UnknownField {
  readonly path: Path;
  /** The Kubernetes type that lacks the field. */
  readonly type: string;
  readonly intended: string | undefined;
}

export const misspeltFields = (config: ClusterConfig): [path: Path, message: string][] =>
  unknownFields(config)
    .filter(({ intended }) => intended !== undefined)
    .map(({ path, intended }) => [path, `unknown field; did you mean ${intended}?`]);

export const unknownFieldWarnings = (config: ClusterConfig): string[] =>
  unknownFields(config)
    .filter(({ intended }) => intended === undefined)
    .map(
      ({ path, type }) =>
        `${path.join('.')}: is not a known field of ${type}; check its spelling and indentation, unless your version of Kubernetes has it`,
    );

const unknownFields = (config: ClusterConfig): UnknownField[] =>
  Object.entries(VERBATIM_KEYS).flatMap(([key, type]) =>
    unknownIn(valueAt(config, key), type, key.split('.')),
  );

/** The API server rejects a value of the wrong type, so only names are checked. */
function unknownIn(value: unknown, type: string, at: Path): UnknownField[] {
  const fields = KUBERNETES_FIELDS[type];
  if (fields === undefined || typeof value !== 'object' || value === null) return [];
  if (Array.isArray(value))
    return value.flatMap((entry, index) => unknownIn(entry, type, [...at, index]));
  return Object.entries(value).flatMap(([field, below]) => {
    const path = [...at, field];
    if (below === null || below === undefined) return [];
    if (Object.hasOwn(fields, field)) return unknownIn(below, fields[field] ?? '', path);
    return { path, type, intended: intendedField(field, Object.keys(fields)) };
  });
}

/**
 * The known field that differs in case, punctuation, and at most one letter or transposition. A
 * wider match would reject real fields: hostPID is two edits from hostIPC.
 */
export function intendedField(field: string, known: readonly string[]): string | undefined {
  const word = field.toLowerCase().replace(/[^a-z0-9]/g, '');
  const variants = Array.from({ length: word.length }, (_, at) => {
    const [before, letter, after] = [word.slice(0, at), word.charAt(at), word.slice(at + 1)];
    return `${before}(.?|.${letter})${after}|${before}${after.slice(0, 1)}${letter}${after.slice(1)}`;
  });
  const similar = new RegExp(`^(${[`${word}.`, ...variants].join('|')})$`, 'i');
  return known.toSorted().find((name) => similar.test(name));
}
