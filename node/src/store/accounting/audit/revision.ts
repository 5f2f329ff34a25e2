// Reads the header revision of a response, which may already be encoded.
import { EncodedMessage, Reader } from '../../../foundation/wire/index.ts';
import { ResponseHeader } from '../../../foundation/wire/gen/rpc.ts';

/** In every API response, the header is field 1, length-delimited. */
const HEADER_TAG = 10;

/** Returns 0 if there is no header. */
export function revisionOf(response: unknown): number {
  if (response instanceof EncodedMessage) return encodedRevision(response);
  const { header } = (response ?? {}) as { header?: ResponseHeader | undefined }; // an API response
  return header?.revision ?? 0;
}

/** The header is always written first and is never split across parts. */
function encodedRevision({ parts: [first] }: EncodedMessage): number {
  if (first === undefined || first[0] !== HEADER_TAG) return 0;
  const reader = new Reader(first);
  reader.tag();
  const end = reader.enter();
  return ResponseHeader.read(reader, end).revision;
}
