// Writes zip archives as Go's archive/zip does: deflated, with sizes and checksums after the data
// instead of before it.
import { crc32, deflateRawSync } from 'node:zlib';

/** Little-endian integers, as pairs of width and value. */
function fields(...pairs: readonly number[]): Buffer {
  const parts: Buffer[] = [];
  for (let at = 0; at < pairs.length; at += 2) {
    const part = Buffer.alloc(Math.max(8, pairs[at] ?? 0));
    part.writeBigUInt64LE(BigInt(pairs[at + 1] ?? 0));
    parts.push(part.subarray(0, pairs[at]));
  }
  return Buffer.concat(parts);
}

export function zipOf(files: Readonly<Record<string, Buffer>>, { isZip64 = false } = {}): Buffer {
  const small = (value: number): number => (isZip64 ? 0xffffffff : value);
  const common = fields(2, 20, 2, 8, 2, 8, 4, 0);
  let body = Buffer.alloc(0);
  let directory = Buffer.alloc(0);
  for (const [text, content] of Object.entries(files)) {
    const name = Buffer.from(text);
    const stored = deflateRawSync(content);
    const crc = crc32(content);
    const extra = isZip64
      ? fields(2, 1, 2, 24, 8, content.length, 8, stored.length, 8, body.length)
      : fields();
    directory = Buffer.concat([
      directory,
      fields(4, 0x02014b50, 2, 20),
      common,
      fields(4, crc, 4, small(stored.length), 4, small(content.length)),
      fields(2, name.length, 2, extra.length, 10, 0, 4, small(body.length)),
      name,
      extra,
    ]);
    const header = [fields(4, 0x04034b50), common, fields(12, 0, 2, name.length, 2, 0), name];
    const descriptor = fields(4, 0x08074b50, 4, crc, 4, stored.length, 4, content.length);
    body = Buffer.concat([body, ...header, stored, descriptor]);
  }
  const count = Object.keys(files).length;
  const zip64 = [
    fields(4, 0x06064b50, 8, 44, 12, 0, 8, count, 8, count, 8, directory.length, 8, body.length),
    fields(4, 0x07064b50, 4, 0, 8, body.length + directory.length, 4, 1),
  ];
  return Buffer.concat([
    body,
    directory,
    ...(isZip64 ? zip64 : []),
    fields(4, 0x06054b50, 4, 0, 2, count, 2, count),
    fields(4, small(directory.length), 4, small(body.length), 2, 0),
  ]);
}
