// Unquotes text like Go's strconv.Unquote. Returns bytes, because `\xff` is not valid text.
import { NAMED } from './quoted.ts';

const ESCAPES = new Map(Object.entries(NAMED).map(([character, escape]) => [escape, character]));

/** Matches one escape or a run of literal characters. */
const PART =
  /\\(?:x[0-9a-fA-F]{2}|[0-7]{3}|u[0-9a-fA-F]{4}|U[0-9a-fA-F]{8}|["\\abfnrtv])|[^"\\\n]+/gy;

/** Returns undefined for input that Go rejects. */
export function unquoted(text: string): Uint8Array | undefined {
  if (/^`[^`]*`$/.test(text)) return Buffer.from(text.slice(1, -1));
  if (!/^".*"$/s.test(text)) return undefined;
  const inner = text.slice(1, -1);
  const parts = inner.match(PART) ?? [];
  if (parts.join('').length < inner.length) return undefined;
  const bytes: Uint8Array[] = [];
  for (const part of parts) {
    const read = part.startsWith('\\') ? bytesOf(part) : Buffer.from(part);
    if (read === undefined) return undefined;
    bytes.push(read);
  }
  return Buffer.concat(bytes);
}

function bytesOf(escape: string): Uint8Array | undefined {
  const named = ESCAPES.get(escape);
  if (named !== undefined) return Buffer.from(named);
  const kind = escape[1] ?? '';
  if (kind === 'x') return Buffer.from(escape.slice(2), 'hex');
  if (kind !== 'u' && kind !== 'U') {
    const value = Number.parseInt(escape.slice(1), 8);
    return value > 0xff ? undefined : Uint8Array.of(value);
  }
  const code = Number.parseInt(escape.slice(2), 16);
  const isCharacter = code <= 0x10ffff && (code < 0xd800 || code > 0xdfff);
  return isCharacter ? Buffer.from(String.fromCodePoint(code)) : undefined;
}
