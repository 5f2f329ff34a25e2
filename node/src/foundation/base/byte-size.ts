// Parses human-readable byte sizes.

const SIZE = /^(\d+(?:\.\d*)?|\.\d+)(?:e([+-]?\d+))? ?(?:([kmgtpe])(i?))?b?$/i;

/**
 * `10K`, `10KB` and `1gb` are powers of 1000; `10Ki` and `1GiB` are powers of 1024. Case is
 * ignored. Returns undefined for invalid text, for a fraction of a byte, and for a bare `m`, which
 * means "milli" in Kubernetes but "mebibyte" in Docker.
 */
export function parseByteSize(text: string): number | undefined {
  const match = SIZE.exec(text.trim());
  if (match === null || match[0].endsWith('m')) return undefined;
  const [, number, exponent = '0', prefix, binary] = match;
  const power = prefix === undefined ? 0 : 'kmgtpe'.indexOf(prefix.toLowerCase()) + 1;
  // Parsing a decimal exponent is exact; 1.1 * 1000 is not.
  const bytes = binary
    ? Math.floor(Number(`${number}e${exponent}`) * 1024 ** power)
    : Number(`${number}e${Number(exponent) + 3 * power}`);
  return Number.isSafeInteger(bytes) ? bytes : undefined;
}

/** Describes what a numeric flag expects, for the error message that rejects `text`. */
export function wholeNumberHint(flag: string, text: string): string {
  if (!flag.endsWith('-bytes'))
    return /^\d[\d.]* ?[a-z]+$/i.test(text)
      ? 'a whole number without a unit, such as 100'
      : 'a whole number';
  return `a whole number of bytes without a unit, such as ${parseByteSize(text) ?? 1_048_576}`;
}
