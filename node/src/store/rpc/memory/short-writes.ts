// A TLS socket keeps a buffer of the size of its largest write for as long as it is open. One large
// event would leave a copy in every watcher's socket, so long writes are passed on in pieces.
import type { Writable } from 'node:stream';

type Chunks = Parameters<NonNullable<Writable['_writev']>>[0];
type Done = (error?: Error | null) => void;

/** The sockets' buffers together fit in a quarter of `budgetBytes`. */
export const writeBytesFor = (budgetBytes: number, sockets: number): number =>
  Math.max(4 * 1024, Math.min(320 * 1024, Math.floor(budgetBytes / 4 / sockets)));

export function limitWrites(socket: Writable, limit: { readonly writeBytes: number }): void {
  const { _write: write, _writev: writev } = socket;
  if (writev === undefined) return;
  const inPieces = (chunks: Chunks, done: Done): void => {
    const pieces = piecesOf(chunks, limit.writeBytes);
    const next: Done = (error) => {
      const piece = error ? undefined : pieces.next().value;
      if (piece === undefined) done(error);
      else writev.call(socket, piece, next);
    };
    next();
  };
  socket._write = (chunk: string | Buffer, encoding, done) => {
    if (chunk.length <= limit.writeBytes) write.call(socket, chunk, encoding, done);
    else inPieces([{ chunk, encoding }], done);
  };
  socket._writev = (chunks, done) => {
    if (socket.writableLength <= limit.writeBytes) writev.call(socket, chunks, done);
    else inPieces(chunks, done);
  };
}

function* piecesOf(chunks: Chunks, pieceBytes: number): Generator<Chunks, undefined> {
  let piece: Chunks = [];
  let freeBytes = pieceBytes;
  for (const { chunk, encoding } of chunks) {
    // A byte stream has only strings and Buffers.
    let rest = typeof chunk === 'string' ? Buffer.from(chunk, encoding) : (chunk as Buffer);
    while (rest.length > 0) {
      const part = rest.subarray(0, freeBytes);
      piece.push({ chunk: part, encoding });
      rest = rest.subarray(part.length);
      freeBytes -= part.length;
      if (freeBytes > 0) continue;
      yield piece;
      piece = [];
      freeBytes = pieceBytes;
    }
  }
  if (piece.length > 0) yield piece;
}
