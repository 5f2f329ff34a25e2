/** The third argument (ECMAScript's source text access) is not in TypeScript's library yet. */
type Reviver = (name: string, value: unknown, context?: { source?: string }) => unknown;

/**
 * Like JSON.parse, but returns numbers that match `asBigint` as bigint, because a double would
 * round 64-bit IDs.
 * @throws SyntaxError
 */
export function parseExactJson(text: string, asBigint: RegExp): unknown {
  const revive: Reviver = (_name, value, context) => {
    const source = context?.source;
    return typeof value === 'number' && source !== undefined && asBigint.test(source)
      ? BigInt(source)
      : value;
  };
  try {
    return JSON.parse(text, revive);
  } catch (error) {
    // JSON.parse recurses when it has a reviver.
    if (error instanceof RangeError) throw new SyntaxError('nested too deeply', { cause: error });
    throw error;
  }
}
