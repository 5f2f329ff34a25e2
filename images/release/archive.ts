// Makes archives reproducible. npm and Helm do not normalize times, owners or compression.
import { gunzipSync, gzipSync } from 'node:zlib';

const BLOCK = 512;
const MODE = { at: 100, length: 8 };
const SIZE = { at: 124, length: 12 };
const TIME = { at: 136, length: 12 };
const SUM = { at: 148, length: 8 };
const TYPE = 156;

/** @param archive a .tgz with plain entries, as written by `npm pack` and `helm package` */
export function normalized(archive: Buffer, epochSeconds: number): Buffer {
  const tar = gunzipSync(archive);
  for (let at = 0; at + BLOCK <= tar.length && tar[at] !== 0;) {
    const header = tar.subarray(at, at + BLOCK);
    const size = octal(header, SIZE);
    // Keep only the executable bit. The other bits depend on the umask.
    const isOpen = (octal(header, MODE) & 0o100) !== 0 || header[TYPE] === 0x35;
    write(header, MODE, isOpen ? 0o755 : 0o644);
    write(header, TIME, epochSeconds);
    header.fill(' ', SUM.at, SUM.at + SUM.length);
    const sum = header.reduce((all, byte) => all + byte, 0);
    header.write(`${sum.toString(8).padStart(6, '0')}\0 `, SUM.at, 'latin1');
    at += BLOCK + Math.ceil(size / BLOCK) * BLOCK;
  }
  return packed(tar);
}

/** gzip without a timestamp or file name. */
export const packed = (bytes: Uint8Array): Buffer => gzipSync(bytes, { level: 9 });

type Field = typeof MODE;

/** parseInt skips leading spaces, and stops at the NUL or space that ends the field. */
const octal = (header: Buffer, { at, length }: Field): number =>
  Number.parseInt(header.toString('latin1', at, at + length), 8) || 0;

function write(header: Buffer, { at, length }: Field, value: number): void {
  header.write(`${value.toString(8).padStart(length - 1, '0')}\0`, at, 'latin1');
}
