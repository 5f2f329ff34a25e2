// Maps keys to usage prefixes. Each segment ends with a slash, and a leading slash does not count.
// At depth 2, `/registry/pods/default/web` belongs to `/registry/pods/`, and `app/jobs/1` to
// `app/jobs/`. A key with fewer segments uses those it has: `app/version` belongs to `app/`, and
// `version` to the empty prefix. Keys are latin1, one character per byte.

const SLASH = 0x2f;
/** Only this many bytes of a key are examined, because clients control their length. */
export const MAX_PREFIX_BYTES = 256;

export function prefixOf(key: string, depth: number): string {
  const limit = Math.min(key.length, MAX_PREFIX_BYTES);
  let end = 0;
  let parts = 0;
  for (let i = 0; i < limit && parts < depth; i++) {
    if (key.charCodeAt(i) !== SLASH) continue;
    end = i + 1;
    if (i > 0) parts++;
  }
  return key.slice(0, end);
}

/** Whether the prefix has the full depth, so that every key that starts with it belongs to it. */
export function isFullDepth(prefix: string, depth: number): boolean {
  let parts = 0;
  for (let i = 1; i < prefix.length; i++) if (prefix.charCodeAt(i) === SLASH) parts++;
  return parts === depth;
}

/** Returns the longest prefix in `known` that `prefix` extends, if any. */
export function parentOf(prefix: string, known: ReadonlyMap<string, unknown>): string | undefined {
  for (let rest = prefix; rest !== '';) {
    rest = rest.slice(0, -1);
    rest = rest.slice(0, rest.lastIndexOf('/') + 1);
    if (known.has(rest)) return rest;
  }
  return undefined;
}
