// Binary keys in JSON and in messages.
import { printable } from '../base/printable.ts';

export {
  bytesFromEscaped as keyBytes,
  escapedFromBytes as keyText,
} from '../base/escaped-bytes.ts';

/** Formats a key for messages. */
export const keyLabel = (key: Uint8Array): string => printable(Buffer.from(key).toString());
