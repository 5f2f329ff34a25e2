// Joins and splits byte streams.

export interface Pieces {
  readonly bytes: Buffer;
  readonly isLast: boolean;
}

/**
 * Splits a stream into chunks of `size` bytes. There is always a last chunk, which may be shorter
 * or empty.
 */
export async function* inPieces(
  content: AsyncIterable<Uint8Array>,
  size: number,
): AsyncGenerator<Pieces, void, undefined> {
  let held: Uint8Array[] = [];
  let length = 0;
  for await (let bytes of content) {
    // Yield a full chunk only once a further byte shows that it is not the last.
    while (length + bytes.length > size) {
      const missing = size - length;
      held.push(bytes.subarray(0, missing));
      yield { bytes: Buffer.concat(held), isLast: false };
      bytes = bytes.subarray(missing);
      held = [];
      length = 0;
    }
    if (bytes.length === 0) continue;
    held.push(bytes);
    length += bytes.length;
  }
  yield { bytes: Buffer.concat(held), isLast: true };
}

export async function* streamOf(first: Uint8Array, rest?: AsyncIterable<Uint8Array>) {
  yield first;
  if (rest !== undefined) yield* rest;
}
