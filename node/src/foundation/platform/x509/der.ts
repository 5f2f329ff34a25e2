// Just enough DER to read the fields of certificates and revocation lists that Node does not
// expose.

export const INTEGER = 0x02;
export const SEQUENCE = 0x30;

export interface DerValue {
  readonly tag: number;
  readonly content: Buffer;
}

export function contentOf(value: DerValue | undefined, tag: number): Buffer {
  if (value?.tag !== tag) throw new Error(`no value of type ${tag}`);
  return value.content;
}

/** Parses consecutive DER values (X.690, section 8.1). */
export function valuesIn(bytes: Buffer): DerValue[] {
  const values: DerValue[] = [];
  for (let at = 0; at < bytes.length;) {
    const tag = bytes.readUInt8(at);
    let length = bytes.readUInt8(at + 1);
    at += 2;
    if (length >= 0x80) {
      const lengthBytes = length - 0x80;
      length = bytes.readUIntBE(at, lengthBytes);
      at += lengthBytes;
    }
    if (at + length > bytes.length) throw new Error('truncated DER value');
    values.push({ tag, content: bytes.subarray(at, at + length) });
    at += length;
  }
  return values;
}
