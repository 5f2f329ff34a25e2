// Simple tokens, which are valid only while members remember them (etcd:
// server/auth/simple_token.go). A token is random letters, a dot and a log index. Every member
// learns tokens from the log, but tracks their idle time locally.
import { resourceShares, type Clock } from '../../foundation/base/index.ts';

/** Shared by a user's tokens, because a name can have 32 KiB. */
interface Owner {
  readonly name: string;
  tokenCount: number;
}

interface Holder {
  readonly owner: Owner;
  expiryMs: number;
}

/** A token's expiry is extended at most once per this interval. */
const RESOLUTION_MS = 1000;

export class SimpleTokens {
  private readonly clock: Clock;
  private readonly ttlMs: number;
  private readonly maxTokens: number;
  /** All tokens have the same TTL, so the order of last use is also the order of expiry. */
  private readonly holders = new Map<string, Holder>();
  private readonly owners = new Map<string, Owner>();

  /** @param maxTokens above this, a token expires early and its client logs in again */
  constructor(clock: Clock, ttlSeconds: number, maxTokens = resourceShares().simpleTokens) {
    this.maxTokens = maxTokens;
    this.clock = clock;
    this.ttlMs = ttlSeconds * 1000;
  }

  get size(): number {
    return this.holders.size;
  }

  assign(token: string, username: string): void {
    this.forget(token);
    this.makeRoom();
    const owner = this.owners.get(username) ?? { name: username, tokenCount: 0 };
    if (owner.tokenCount++ === 0) this.owners.set(username, owner);
    this.holders.set(token, { owner, expiryMs: this.clock.monotonicMs() + this.ttlMs });
  }

  /** Returns the token's user and resets its TTL. */
  use(token: string): string | undefined {
    const holder = this.holders.get(token);
    if (holder === undefined) return undefined;
    const nowMs = this.clock.monotonicMs();
    if (holder.expiryMs <= nowMs) return undefined;
    if (nowMs + this.ttlMs - holder.expiryMs >= RESOLUTION_MS) {
      holder.expiryMs = nowMs + this.ttlMs;
      this.holders.delete(token);
      this.holders.set(token, holder);
    }
    return holder.owner.name;
  }

  forgetUser(username: string): void {
    for (const [token, holder] of this.holders)
      if (holder.owner.name === username) this.forget(token);
  }

  clear(): void {
    this.holders.clear();
    this.owners.clear();
  }

  /** Only users with at least the average number of tokens lose one early. */
  private makeRoom(): void {
    const { holders, owners } = this;
    const nowMs = this.clock.monotonicMs();
    for (const [token, { expiryMs, owner }] of holders) {
      if (expiryMs > nowMs && holders.size < this.maxTokens) return;
      if (expiryMs <= nowMs || owner.tokenCount >= holders.size / owners.size) this.forget(token);
    }
  }

  private forget(token: string): void {
    const owner = this.holders.get(token)?.owner;
    if (owner === undefined) return;
    this.holders.delete(token);
    if (--owner.tokenCount === 0) this.owners.delete(owner.name);
  }
}

/** Returns the index of the entry that issued a token, or undefined if it is not a simple token. */
export function indexOfToken(token: string): number | undefined {
  const index = /^[^.]*\.(?<before>\d{1,15})$/.exec(token)?.groups?.['before'];
  // The token contains the index of the previous entry.
  return index === undefined ? undefined : Number(index) + 1;
}
