// Client-side encryption with chunked AES-256-GCM. A stream of any length needs little memory, and
// truncation, reordering and renaming are detected. This is the STREAM construction (Hoang,
// Reyhanitabar, Rogaway, Vizár, "Online Authenticated-Encryption and its Nonce-Reuse
// Misuse-Resistance", 2015).
//
//   file      "BNSEAL01" | chunk size u32be | salt (32 bytes) | chunk | chunk | … | last chunk
//   chunk     ciphertext (chunk size; 0 to chunk size for the last chunk) | tag (16 bytes)
//   key       HKDF-SHA-256(key file, salt, "binnacle backup v1").
//             Each file has its own key, so nonces can be counters.
//   nonce     0 0 0 | chunk number u64be | 1 for the last chunk, otherwise 0
//   AAD       the first 44 bytes of the file, then the backup name
import {
  createCipheriv,
  createDecipheriv,
  createHash,
  hkdfSync,
  randomBytes,
  timingSafeEqual,
} from 'node:crypto';
import { messageOf, present } from '../../foundation/base/index.ts';
import { readBinaryFile } from '../../foundation/platform/index.ts';
import { decodeText } from '../../foundation/platform/user-text.ts';
import { BackupError } from './errors.ts';
import { inPieces, streamOf, type Pieces } from './pieces.ts';

/** A Job or a recovery takes no flags, so its errors must name the setting. */
const KEY_SETTING =
  'On Kubernetes, set backup.encryption.secret to the Secret with that key, and deploy again; backup.secondary and bootstrap.from can each have their own encryption.secret';

const MAGIC = Buffer.from('BNSEAL01');
const SALT_BYTES = 32;
const HEADER_BYTES = MAGIC.length + 4 + SALT_BYTES;
const TAG_BYTES = 16;
const KEY_BYTES = 32;
const CHUNK_BYTES = 64 * 1024;
const LARGEST_CHUNK_BYTES = 16 * 1024 * 1024;
const HKDF_INFO = 'binnacle backup v1';

export interface SealingKey {
  readonly bytes: Buffer;
  /** Identifies the key without revealing it. */
  readonly id: string;
  /** Keys that this one has replaced. They only decrypt. */
  readonly previous?: readonly SealingKey[];
}

/**
 * Reads key files. Each holds 32 raw bytes, or one key per line in hex or base64. The last key is
 * the newest.
 * @throws BackupError Key
 */
export async function readKeyFile(path: string, ...morePaths: string[]): Promise<SealingKey> {
  const previous = (await Promise.all([path, ...morePaths].map(keysInFile))).flat().map(sealingKey);
  const newest = present(previous.pop(), 'a key file holds at least one key');
  return { ...newest, previous };
}

/** The ids of the key and of those it has replaced, newest last. */
export function keyIdsOf(key: SealingKey | undefined): string[] {
  return key === undefined ? [] : [...(key.previous ?? []), key].map(({ id }) => id);
}

/**
 * Finds the key that an object was encrypted with.
 * @throws BackupError Key
 */
export function decryptionKey(
  key: SealingKey | undefined,
  keyId: string,
  object: string,
): SealingKey {
  if (key === undefined)
    throw new BackupError(
      'Key',
      `${object} is encrypted (key ${keyId}): give --encryption-key-file. ${KEY_SETTING}`,
    );
  const found = [key, ...(key.previous ?? [])].find(({ id }) => id === keyId);
  if (found !== undefined) return found;
  throw new BackupError(
    'Key',
    `${object} is encrypted with key ${keyId}; the file has ${keyIdsOf(key).join(', ')}. Add the missing key as the first line of the key file. ${KEY_SETTING}`,
  );
}

async function keysInFile(path: string): Promise<Buffer[]> {
  let keys: (Buffer | undefined)[];
  try {
    keys = keysIn(await readBinaryFile(path, 'key'));
  } catch (error) {
    throw new BackupError('Key', `cannot read the key file: ${messageOf(error)}`, { cause: error });
  }
  if (keys.every((key) => key !== undefined)) return keys;
  const problem = keys.some((key) => key !== undefined)
    ? `key ${keys.indexOf(undefined) + 1} in ${path} is not valid`
    : `${path} holds no key`;
  throw new BackupError(
    'Key',
    `${problem}: expected 32 bytes, either raw or as a line of hex or base64 in UTF-8. Create a key with: openssl rand -hex 32`,
  );
}

export function sealingKey(bytes: Buffer): SealingKey {
  const id = createHash('sha256').update('binnacle key id').update(bytes).digest('hex');
  return { bytes, id: id.slice(0, 16) };
}

/** At least one element; undefined stands for a line that is not a key. */
function keysIn(content: Buffer): (Buffer | undefined)[] {
  // A raw key is never decoded, even if it happens to start like a byte order mark.
  if (content.length === KEY_BYTES) return [content];
  // A no-break space in Latin-1 is not valid UTF-8.
  return decodeText(content).replaceAll('\uFFFD', ' ').trim().split(/\s+/).map(keyInText);
}

function keyInText(text: string): Buffer | undefined {
  if (/^[0-9a-fA-F]{64}$/.test(text)) return Buffer.from(text, 'hex');
  if (!/^[A-Za-z0-9+/]{43}=?$/.test(text)) return undefined;
  return Buffer.from(text, 'base64');
}

/** Encrypts a stream. */
export async function* seal(
  content: AsyncIterable<Uint8Array>,
  key: SealingKey,
  name: string,
): AsyncGenerator<Uint8Array, void, undefined> {
  const size = Buffer.alloc(4);
  size.writeUInt32BE(CHUNK_BYTES);
  const header = Buffer.concat([MAGIC, size, randomBytes(SALT_BYTES)]);
  const chunks = chunkCipher(key, header, name);
  yield header;
  for await (const { bytes, isLast } of inPieces(content, CHUNK_BYTES)) {
    const cipher = createCipheriv('aes-256-gcm', chunks.key, chunks.nonce(isLast));
    cipher.setAAD(chunks.associated);
    yield Buffer.concat([cipher.update(bytes), cipher.final(), cipher.getAuthTag()]);
  }
}

/**
 * Decrypts a stream. Every yielded chunk is authentic, but the data is known to be complete only
 * when the stream ends.
 * @throws BackupError Damaged if bytes were modified, removed, added or reordered; Key if the key
 * is wrong
 */
export async function* open(
  content: AsyncIterable<Uint8Array>,
  key: SealingKey,
  name: string,
): AsyncGenerator<Uint8Array, void, undefined> {
  const source = content[Symbol.asyncIterator]();
  try {
    const { header, rest } = await takeHeader(source);
    const chunkBytes = header.readUInt32BE(MAGIC.length);
    if (chunkBytes === 0 || chunkBytes > LARGEST_CHUNK_BYTES) throw damaged('invalid header');
    const chunks = chunkCipher(key, header, name);
    const body = streamOf(rest, { [Symbol.asyncIterator]: () => source });
    for await (const piece of inPieces(body, chunkBytes + TAG_BYTES)) {
      yield openChunk(piece, chunks);
    }
  } finally {
    await source.return?.();
  }
}

function openChunk({ bytes, isLast }: Pieces, chunks: ChunkCipher): Buffer {
  const number = chunks.count;
  if (bytes.length < TAG_BYTES) throw damaged(`chunk ${number} is incomplete`);
  const decipher = createDecipheriv('aes-256-gcm', chunks.key, chunks.nonce(isLast));
  decipher.setAAD(chunks.associated);
  decipher.setAuthTag(bytes.subarray(-TAG_BYTES));
  const opened = decipher.update(bytes.subarray(0, -TAG_BYTES));
  try {
    decipher.final();
  } catch {
    throw damaged(`chunk ${number} failed authentication`);
  }
  return opened;
}

interface ChunkCipher {
  readonly key: Buffer;
  readonly associated: Buffer;
  /** Number of chunks started so far. */
  readonly count: number;
  nonce(isLast: boolean): Buffer;
}

function chunkCipher(key: SealingKey, header: Buffer, name: string): ChunkCipher {
  const salt = header.subarray(MAGIC.length + 4);
  let count = 0;
  return {
    key: Buffer.from(hkdfSync('sha256', key.bytes, salt, HKDF_INFO, KEY_BYTES)),
    associated: Buffer.concat([header, Buffer.from(name)]),
    get count() {
      return count;
    },
    nonce(isLast) {
      const nonce = Buffer.alloc(12);
      nonce.writeBigUInt64BE(BigInt(count++), 3);
      nonce[11] = isLast ? 1 : 0;
      return nonce;
    },
  };
}

async function takeHeader(
  source: AsyncIterator<Uint8Array>,
): Promise<{ header: Buffer; rest: Uint8Array }> {
  let taken = Buffer.alloc(0);
  while (taken.length < HEADER_BYTES) {
    const next = await source.next();
    if (next.done === true) throw damaged('incomplete header');
    taken = Buffer.concat([taken, next.value]);
  }
  const header = taken.subarray(0, HEADER_BYTES);
  if (!timingSafeEqual(header.subarray(0, MAGIC.length), MAGIC)) {
    throw damaged('invalid header');
  }
  return { header, rest: taken.subarray(HEADER_BYTES) };
}

function damaged(what: string): BackupError {
  return new BackupError(
    'Damaged',
    `the encrypted data was modified, is truncated or belongs to another backup: ${what}`,
  );
}
