// Parses integers as Go does, in both flags and YAML.

/** Accepts decimal, hexadecimal (0x1f), binary (0b11) and octal (0o17 or 017). */
export function integerOf(text: string): bigint | undefined {
  const [, sign = '', digits = ''] = /^([-+]?)(.*)$/.exec(text.replaceAll('_', '')) ?? [];
  const literal = /^0[0-7]+$/.test(digits) ? `0o${digits.slice(1)}` : digits;
  if (!/^(?:0|[1-9]\d*|0[oO][0-7]+|0[xX][\da-fA-F]+|0[bB][01]+)$/.test(literal)) return undefined;
  const value = BigInt(literal);
  return sign === '-' ? -value : value;
}
