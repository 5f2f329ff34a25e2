// bcrypt password hashing, as in etcd. It is slow by design, so it runs in a worker thread.
import { Worker } from 'node:worker_threads';
import { withoutPort, type CallContext } from '../../base/call.ts';
import { EtcdError, GrpcStatus, StatusError } from '../../base/errors.ts';
import { leaveRemovedDirectory } from '../process/invocation.ts';

/** Each increment doubles the work. */
const MIN_COST = 4;
const MAX_COST = 31;
const DEFAULT_COST = 10;
/** bcrypt ignores anything beyond this. */
const MAX_PASSWORD_BYTES = 72;
const MAX_CHARACTER_BYTES = 4;
/** At the default cost, the last request waits about eight seconds. */
const MAX_WAITING = 100;

/** A request to hash a password or to compare it with a hash. */
export interface PasswordRequest {
  readonly password: string;
  readonly work: { readonly cost: number } | { readonly hash: string };
}

export interface PasswordResponse {
  readonly result: string | boolean;
}

/** Lets the work be dropped when the client disconnects. */
type Caller = Pick<CallContext, 'onCancel' | 'remoteAddress'>;

interface PendingRequest {
  readonly question: PasswordRequest;
  readonly resolve: (result: string | boolean) => void;
  readonly reject: (error: Error) => void;
}

export class Passwords {
  private readonly cost: number;
  /**
   * Pending requests by client host, served round-robin. Any client can send passwords, so one that
   * floods the queue must not starve the others. Requests wait here, not in the worker, so that
   * they can be canceled.
   */
  private readonly waiting = new Map<string, PendingRequest[]>();
  /** The request that the worker is processing. */
  private current: PendingRequest | undefined;
  private worker: Worker | undefined;

  /** @param cost the cost for new hashes; as in etcd, an invalid value means 10 */
  constructor(cost: number) {
    this.cost = cost >= MIN_COST && cost <= MAX_COST ? cost : DEFAULT_COST;
  }

  /**
   * Returns the hash in base64.
   * @throws StatusError for a password over 72 bytes, which bcrypt would truncate; EtcdError
   * RequestTooManyRequests
   */
  readonly hash = async (password: string, caller: Caller): Promise<string> => {
    if (Buffer.byteLength(password) > MAX_PASSWORD_BYTES)
      throw new StatusError(GrpcStatus.Unknown, 'bcrypt: password length exceeds 72 bytes');
    const hash = await this.submit(password, { cost: this.cost }, caller);
    return Buffer.from(String(hash)).toString('base64');
  };

  /** @throws EtcdError RequestTooManyRequests */
  readonly matches = async (
    password: string,
    hash: Uint8Array,
    caller: Caller,
  ): Promise<boolean> => {
    const work = { hash: Buffer.from(hash).toString() };
    return (await this.submit(beginningOf(password), work, caller)) === true;
  };

  async close(): Promise<void> {
    await this.worker?.terminate();
  }

  private async submit(
    password: string,
    work: PasswordRequest['work'],
    caller: Caller,
  ): Promise<string | boolean> {
    const host = withoutPort(caller.remoteAddress);
    this.evictIfFull(host);
    let unsubscribe = (): void => {};
    const response = new Promise<string | boolean>((resolve, reject) => {
      const pending = { question: { password, work }, resolve, reject };
      this.waiting.set(host, [...this.waitingAt(host), pending]);
      unsubscribe = caller.onCancel(() => {
        reject(new StatusError(GrpcStatus.Canceled, 'context canceled'));
        this.leave(host, pending);
      });
    });
    this.next();
    try {
      return await response;
    } finally {
      unsubscribe();
    }
  }

  private waitingAt(host: string): readonly PendingRequest[] {
    return this.waiting.get(host) ?? [];
  }

  /**
   * If the queue is full, evicts the newest request of a host that has more queued.
   * @throws EtcdError if there is no such host
   */
  private evictIfFull(host: string): void {
    let count = this.current === undefined ? 0 : 1;
    let greedy = host;
    for (const [other, { length }] of this.waiting) {
      count += length;
      if (length > this.waitingAt(greedy).length + 1) greedy = other;
    }
    if (count < MAX_WAITING) return;
    const last = this.waitingAt(greedy).at(-1);
    if (greedy === host || last === undefined) throw new EtcdError('RequestTooManyRequests');
    last.reject(new EtcdError('RequestTooManyRequests'));
    this.leave(greedy, last);
  }

  private leave(host: string, pending: PendingRequest): void {
    const others = this.waitingAt(host).filter((one) => one !== pending);
    if (others.length > 0) this.waiting.set(host, others);
    else this.waiting.delete(host);
  }

  private next(): void {
    const [first] = this.waiting;
    if (this.current !== undefined || first === undefined) return;
    const [host, [pending, ...others]] = first;
    // Move this host to the back of the queue.
    this.waiting.delete(host);
    if (others.length > 0) this.waiting.set(host, others);
    this.current = pending;
    if (pending !== undefined) this.thread().postMessage(pending.question);
  }

  /** Started on first use, and again after a failure. */
  private thread(): Worker {
    if (this.worker !== undefined) return this.worker;
    leaveRemovedDirectory();
    const worker = new Worker(threadFile(), { name: 'binnacle-passwords' });
    this.worker = worker;
    worker.unref();
    worker.on('message', ({ result }: PasswordResponse) => {
      this.current?.resolve(result);
      this.current = undefined;
      this.next();
    });
    worker.on('error', (error) => this.failed(worker, error));
    worker.on('exit', () => this.failed(worker, new Error('the password worker exited')));
    return worker;
  }

  private failed(worker: Worker, cause: unknown): void {
    // An `error` event is followed by `exit`, when a new worker may already be running.
    if (worker !== this.worker) return;
    this.worker = undefined;
    const pending = [...this.waiting.values()].flat();
    if (this.current !== undefined) pending.push(this.current);
    this.waiting.clear();
    this.current = undefined;
    for (const { reject } of pending)
      reject(new Error('failed to process the password', { cause }));
  }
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
