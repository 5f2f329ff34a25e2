// bcrypt password hashing, as in etcd. It is slow by design, so it runs in worker threads.
import { createHmac, randomBytes, timingSafeEqual } from 'node:crypto';
import { availableParallelism } from 'node:os';
import { Worker } from 'node:worker_threads';
import { BoundedCache } from '../../base/bounded-cache.ts';
import { copyBytes } from '../../base/bytes.ts';
import { EtcdError, GrpcStatus, StatusError } from '../../base/errors.ts';
import { FairQueue, type QueuedCaller as Caller } from '../../base/fair-queue.ts';
import { EMPTY_BYTES } from '../../base/text.ts';
import { leaveRemovedDirectory } from '../process/invocation.ts';

/** Each increment doubles the work. */
const MIN_COST = 4;
const MAX_COST = 31;
const DEFAULT_COST = 10;
/** bcrypt ignores anything beyond this. */
const MAX_PASSWORD_BYTES = 72;
const MAX_CHARACTER_BYTES = 4;
/** Each thread takes about 10 MB. */
const MAX_THREADS = 4;
/** Remembers the logins of about 25,000 users. */
const CACHE_BYTES = 16 * 1024 * 1024;
/** A digest, and the objects of two buffers. */
const BUFFERS_BYTES = 450;

/** A request to hash a password or to compare it with a hash. */
export interface PasswordRequest {
  readonly password: string;
  readonly work: { readonly cost: number } | { readonly hash: string };
}

/** Leaves one CPU for the main thread. The count respects a container's CPU limit. */
export const passwordThreads = (): number =>
  Math.max(1, Math.min(MAX_THREADS, availableParallelism() - 1));

export class Passwords {
  private readonly cost: number;
  /** Any client can send passwords, so one that floods the queue must not delay the others. */
  private readonly queue: FairQueue;
  /** Started on first use, and again after a failure. */
  private readonly workers = new Set<Worker>();
  private idle: Worker[] = [];
  private isClosed = false;
  /** By user: the stored hash, and a keyed hash of the password that last matched it. */
  private readonly verified = new BoundedCache<{ hash: Buffer; digest: Buffer }>(
    CACHE_BYTES,
    ({ hash }) => BUFFERS_BYTES + hash.length,
  );
  private readonly digestKey = randomBytes(32);

  /** @param cost the cost for new hashes; as in etcd, an invalid value means 10 */
  constructor(cost: number, threads = 1) {
    this.cost = cost >= MIN_COST && cost <= MAX_COST ? cost : DEFAULT_COST;
    this.queue = new FairQueue(threads);
  }

  /**
   * Returns the hash in base64.
   * @throws StatusError for a password over 72 bytes, which bcrypt would truncate
   */
  readonly hash = async (password: string, caller: Caller): Promise<string> => {
    if (Buffer.byteLength(password) > MAX_PASSWORD_BYTES)
      throw new StatusError(GrpcStatus.Unknown, 'bcrypt: password length exceeds 72 bytes');
    const hash = await this.queue.run(caller, () => this.compute(password, { cost: this.cost }));
    return Buffer.from(String(hash)).toString('base64');
  };

  /**
   * A user's password is remembered once it has matched. It still waits in the queue: if it did
   * not, a client could test guesses at no cost, by canceling each one that is not accepted at
   * once.
   */
  readonly matches = (
    whole: string,
    stored: Uint8Array,
    caller: Caller,
    user = '',
  ): Promise<boolean> => {
    const password = beginningOf(whole);
    // `Buffer.from(stored)` would be a view of Node's pool, which `verified` would keep alive.
    const hash = Buffer.from(copyBytes(stored).buffer);
    return this.queue.run(caller, async () => {
      const digest = createHmac('sha256', this.digestKey).update(hash).update(password).digest();
      const known = this.verified.get(user);
      if (known?.hash.equals(hash) && timingSafeEqual(known.digest, digest)) return true;
      if ((await this.compute(password, { hash: hash.toString() })) !== true) return false;
      this.verified.set(user, { hash, digest });
      return true;
    });
  };

  /** Forgets the passwords of users that were deleted or have another one. */
  forgetChanged(hashOf: (user: string) => Uint8Array | undefined): void {
    for (const [user, { hash }] of this.verified)
      if (!hash.equals(hashOf(user) ?? EMPTY_BYTES)) this.verified.delete(user);
  }

  async close(): Promise<void> {
    this.isClosed = true;
    await Promise.all([...this.workers].map((worker) => worker.terminate()));
  }

  private async compute(
    password: string,
    work: PasswordRequest['work'],
  ): Promise<string | boolean> {
    if (this.isClosed) throw new EtcdError('Stopped');
    const worker = this.idle.pop() ?? this.newWorker();
    const result = await resultOf(worker, { password, work });
    this.idle.push(worker);
    return result;
  }

  private newWorker(): Worker {
    leaveRemovedDirectory();
    const worker = new Worker(threadFile(), { name: 'binnacle-passwords' });
    worker.unref();
    this.workers.add(worker);
    const forget = (): void => {
      this.workers.delete(worker);
      this.idle = this.idle.filter((one) => one !== worker);
    };
    return worker.on('error', forget).on('exit', forget);
  }
}

function resultOf(worker: Worker, request: PasswordRequest): Promise<string | boolean> {
  return new Promise((resolve, reject) => {
    const failed = (cause: unknown): void =>
      reject(new Error('failed to process the password', { cause }));
    worker.once('error', failed).once('exit', failed);
    worker.once('message', (result: string | boolean) => {
      worker.off('error', failed).off('exit', failed);
      resolve(result);
    });
    worker.postMessage(request);
  });
}

/** Copies only the prefix that bcrypt uses, because a password can be megabytes long. */
function beginningOf(password: string): string {
  const bytes = Buffer.alloc(MAX_PASSWORD_BYTES + MAX_CHARACTER_BYTES - 1);
  const { written } = new TextEncoder().encodeInto(password, bytes);
  return bytes.toString('utf8', 0, written);
}

/** The source file, or the worker that images/bundle.ts builds. */
function threadFile(): URL {
  const isSource = import.meta.url.endsWith('.ts');
  return new URL(isSource ? './password-thread.ts' : './binnacle-passwords.mjs', import.meta.url);
}
