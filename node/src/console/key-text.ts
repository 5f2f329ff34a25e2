// Binary keys in JSON.
export {
  bytesFromEscaped as keyBytes,
  escapedFromBytes as keyText,
} from '../base/escaped-bytes.ts';
