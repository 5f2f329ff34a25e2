// The names that the generated code gives the fields of a .proto file.

/** `grantedTTL` → `grantedTtl`, `member_ID` → `memberId`. `raftAppliedIndex` is unchanged. */
export function camelCase(name: string): string {
  const words = name
    .replace(/([a-z0-9])([A-Z])/g, '$1_$2')
    .replace(
      /([A-Z]+)(s)?(?=_|$)/g,
      (_, upper: string, plural = '') => upper.toLowerCase() + plural,
    )
    .split('_')
    .filter((word) => word !== '');
  return words
    .map(
      (word, i) =>
        (i === 0 ? word.charAt(0).toLowerCase() : word.charAt(0).toUpperCase()) + word.slice(1),
    )
    .join('');
}
