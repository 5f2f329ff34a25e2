// Binary keys in JSON.
export {
  bytesFromEscaped as keyBytes,
  escapedFromBytes as keyText,
} from '../../foundation/base/escaped-bytes.ts';
