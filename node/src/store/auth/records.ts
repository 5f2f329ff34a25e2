// Stores authentication data in exactly etcd's format (server/storage/schema/auth*.go): authpb
// messages by name in `authUsers` and `authRoles`, and the enabled flag and auth revision in
// `auth`.
import {
  EMPTY_BYTES,
  EtcdError,
  copyBytes,
  textFromUtf8,
  utf8FromText,
} from '../../foundation/base/index.ts';
import type { RecordBucket } from '../storage/index.ts';
import { decode, encode, type Codec } from '../../foundation/wire/index.ts';
import type { Accounts } from '../../foundation/wire/gen/archive.ts';
import { Role, User } from '../../foundation/wire/gen/auth.ts';

/** The part of storage/backend that this module needs. */
export interface AuthBackend {
  bucket(name: string): RecordBucket;
}

const ENABLED_KEY = utf8FromText('authEnabled');
const REVISION_KEY = utf8FromText('authRevision');

/** A bucket of messages keyed by name. */
class Named<Message extends { name: Uint8Array }> {
  private readonly bucket: RecordBucket;
  private readonly codec: Codec<Message>;
  private readonly kind: 'User' | 'Role';

  constructor(bucket: RecordBucket, codec: Codec<Message>, kind: 'User' | 'Role') {
    this.kind = kind;
    this.bucket = bucket;
    this.codec = codec;
  }

  get(name: string): Message | undefined {
    const bytes = this.bucket.get(utf8FromText(name));
    return bytes === undefined ? undefined : decode(this.codec, copyBytes(bytes));
  }

  /** @throws EtcdError UserNotFound, RoleNotFound */
  existing(name: string): Message {
    const message = this.get(name);
    if (message === undefined) throw new EtcdError(`${this.kind}NotFound`);
    return message;
  }

  /**
   * A new record that is not stored yet.
   * @throws EtcdError if the name is empty or in use
   */
  blank(name: string): Message {
    if (name === '') throw new EtcdError(`${this.kind}Empty`);
    if (this.get(name) !== undefined) throw new EtcdError(`${this.kind}AlreadyExist`);
    return { ...decode(this.codec, EMPTY_BYTES), name: utf8FromText(name) };
  }

  set(name: string, message: Message | undefined): void {
    if (message === undefined) this.bucket.delete(utf8FromText(name));
    else this.bucket.put(utf8FromText(name), encode(this.codec, message));
  }

  get all(): Message[] {
    const messages: Message[] = [];
    this.bucket.forEach(EMPTY_BYTES, undefined, (_key, bytes) => {
      messages.push(decode(this.codec, copyBytes(bytes)));
    });
    return messages;
  }

  set all(messages: readonly Message[]) {
    for (const { name } of this.all) this.bucket.delete(name);
    for (const message of messages) this.bucket.put(message.name, encode(this.codec, message));
  }

  /** Sorted in byte order. */
  names(): string[] {
    const names: string[] = [];
    this.bucket.forEach(EMPTY_BYTES, undefined, (key) => {
      names.push(textFromUtf8(copyBytes(key)) ?? '');
    });
    return names;
  }
}

export class AuthRecords {
  readonly users: Named<User>;
  readonly roles: Named<Role>;
  private readonly bucket: RecordBucket;

  constructor(backend: AuthBackend) {
    this.bucket = backend.bucket('auth');
    this.users = new Named(backend.bucket('authUsers'), User, 'User');
    this.roles = new Named(backend.bucket('authRoles'), Role, 'Role');
  }

  get accounts(): Accounts {
    const { isEnabled, revision, users, roles } = this;
    return { isEnabled, revision, users: users.all, roles: roles.all };
  }

  set accounts({ isEnabled, revision, users, roles }: Accounts) {
    this.isEnabled = isEnabled;
    this.revision = revision;
    this.users.all = users;
    this.roles.all = roles;
  }

  get isEnabled(): boolean {
    return this.bucket.get(ENABLED_KEY)?.[0] === 1;
  }

  set isEnabled(isEnabled: boolean) {
    this.bucket.put(ENABLED_KEY, Uint8Array.of(isEnabled ? 1 : 0));
  }

  /** 0 if none is stored yet. */
  get revision(): number {
    const bytes = this.bucket.get(REVISION_KEY);
    if (bytes === undefined) return 0;
    return Number(new DataView(bytes.buffer, bytes.byteOffset).getBigUint64(0));
  }

  set revision(revision: number) {
    const bytes = new Uint8Array(8);
    new DataView(bytes.buffer).setBigUint64(0, BigInt(revision));
    this.bucket.put(REVISION_KEY, bytes);
  }
}

type Version = Pick<Accounts, 'revision' | 'isEnabled'>;

/** Orders accounts by age. Every change raises the revision, except enabling authentication. */
export const compareAccounts = (a: Version, b: Version): number =>
  a.revision - b.revision || Number(a.isEnabled) - Number(b.isEnabled);
