type Present<T> = { [Key in keyof T]?: Exclude<T[Key], undefined> };

/**
 * Omits undefined values and empty strings, lists and objects, which the API server would also
 * drop.
 */
export function withoutEmpty<T extends object>(value: T): Present<T> {
  const entries = Object.entries(value).filter(([, each]) => {
    if (each === undefined || each === '') return false;
    if (typeof each !== 'object' || each === null) return true;
    return Object.keys(each).length > 0;
  });
  return Object.fromEntries(entries) as Present<T>;
}
