// Batches audit records so that many share one write and one sync. Most records are also serialized
// here, back to back, which costs half as much as doing it in the request path.
import {
  waitAtMost,
  codeOf,
  messageOf,
  pushAll,
  type Clock,
  type Logger,
  type Timer,
} from '../../../foundation/base/index.ts';
import { OpenBatch, maxBytesOf, type ChainPosition, type AuditRecord } from './chain.ts';
import type { AuditOutput } from './log-file.ts';

const BATCH_BYTES = 64 * 1024;
/** How long records wait for a fuller batch when no client is waiting for them. */
const GATHER_MS = 100;
/** Above this, records are dropped and counted. */
const MAX_WAITING_BYTES = 16 * 1024 * 1024;
const RETRY_MS = 1_000;
/** A write that takes longer counts as a failure: a hung disk, or a pipe that nobody reads. */
const STALLED_MS = 5_000;
/** Records are serialized in groups of this size, which takes a fraction of a millisecond. */
const MAX_UNWRITTEN = 64;
/** Number of batch buffers kept for reuse. */
const SPARE_BATCHES = 4;

export interface AuditWriterDeps {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly output: AuditOutput;
  readonly place: ChainPosition;
  /** Builds the record that reports how many records were dropped before it. */
  readonly droppedRecord: (count: number) => string;
}

export interface WriteFailure {
  /** For example `ENOSPC`. */
  readonly code: string;
  readonly message: string;
}

export class AuditWriter {
  /** The sequence number of the most recently added record. */
  lastSeq: number;
  written = 0;
  dropped = 0;
  failures = 0;
  private readonly deps: AuditWriterDeps;
  /** The chain position after the last sealed batch. */
  private place: ChainPosition;
  private unwritten: AuditRecord[] = [];
  private unwrittenBytes = 0;
  private readonly filling: OpenBatch[] = [];
  private readonly writing: OpenBatch[] = [];
  private waitingBytes = 0;
  private readonly spare: Buffer[] = [];
  /** Dropped records not yet reported in the log. */
  private unreportedDrops = 0;
  private timer: Timer | undefined;
  private isDue = false;
  private isWriting = false;
  private lastFailure: WriteFailure | undefined;
  private writingSinceMs: number | undefined;
  /** Settles when the next flush finishes. */
  private next: PromiseWithResolvers<void> | undefined;

  constructor(deps: AuditWriterDeps) {
    this.deps = deps;
    this.place = deps.place;
    this.lastSeq = deps.place.seq;
  }

  /**
   * Why the log cannot be written now. Failed writes are retried, so this clears without further
   * requests.
   */
  get failure(): WriteFailure | undefined {
    const nowMs = this.deps.clock.monotonicMs();
    const waitedMs = nowMs - (this.writingSinceMs ?? nowMs);
    if (waitedMs < STALLED_MS) return this.lastFailure;
    const message = `a write has been blocked for ${Math.floor(waitedMs / 1000)} s`;
    return { code: 'ETIMEDOUT', message };
  }

  private get isFailing(): boolean {
    return this.lastFailure !== undefined;
  }

  /** Returns false if the queue is full and the record is dropped. */
  add(record: AuditRecord): boolean {
    if (this.waitingBytes >= MAX_WAITING_BYTES) {
      this.dropped++;
      this.unreportedDrops++;
      return false;
    }
    this.recordDrops();
    this.take(record);
    return true;
  }

  private recordDrops(): void {
    if (this.unreportedDrops === 0) return;
    const dropped = this.deps.droppedRecord(this.unreportedDrops);
    this.unreportedDrops = 0;
    this.take(dropped);
  }

  private take(record: AuditRecord): void {
    this.unwritten.push(record);
    const { length } = record;
    this.unwrittenBytes += length;
    this.waitingBytes += length;
    this.written++;
    this.lastSeq++;
    if (this.unwritten.length >= MAX_UNWRITTEN) this.serialize();
    else this.timer ??= this.flushAfter(GATHER_MS);
  }

  private serialize(): void {
    const records = this.unwritten;
    this.unwritten = [];
    this.waitingBytes -= this.unwrittenBytes;
    this.unwrittenBytes = 0;
    for (const record of records) this.append(record);
  }

  /**
   * Resolves once all added records are written.
   * @throws Error if the write fails; it is still retried
   */
  settled(): Promise<void> {
    this.next ??= Promise.withResolvers();
    this.flushSoon();
    return this.next.promise;
  }

  async close(graceMs: number): Promise<void> {
    const { clock, output, logger } = this.deps;
    await waitAtMost(clock, graceMs, this.settled()).catch(() => {});
    this.timer?.cancel();
    const lost = this.waitingBytes;
    if (lost > 0)
      logger.error('failed to write the last audit records before shutdown', { bytes: lost });
    await output.close();
  }

  private append(record: AuditRecord): void {
    const maxBytes = maxBytesOf(record);
    let batch = this.filling.at(-1);
    if (batch?.hasSpace(maxBytes) !== true) {
      if (batch !== undefined) {
        this.seal(batch);
        if (!this.isFailing) this.flushSoon();
      }
      batch = new OpenBatch(this.place, this.bufferFor(maxBytes));
      this.filling.push(batch);
    }
    const before = batch.length;
    batch.add(record);
    this.waitingBytes += batch.length - before;
  }

  private seal(batch: OpenBatch): void {
    const before = batch.length;
    this.place = batch.seal();
    this.waitingBytes += batch.length - before;
  }

  private bufferFor(bytes: number): Buffer {
    if (bytes > BATCH_BYTES) return Buffer.allocUnsafeSlow(bytes);
    return this.spare.pop() ?? Buffer.allocUnsafeSlow(BATCH_BYTES);
  }

  private flushAfter(delayMs: number): Timer {
    return this.deps.clock.after(delayMs, () => {
      this.timer = undefined;
      void this.flush();
    });
  }

  /** Records added in the same event-loop iteration are written together. */
  private flushSoon(): void {
    if (this.isDue || this.isWriting) return;
    this.isDue = true;
    this.deps.clock.soon(() => {
      this.isDue = false;
      void this.flush();
    });
  }

  /** Records that arrive during a write form the next one, so batches grow with load. */
  private async flush(): Promise<void> {
    if (this.isWriting) return;
    this.isWriting = true;
    do {
      const group = this.next;
      this.next = undefined;
      this.serialize();
      const last = this.filling.at(-1);
      if (last !== undefined) this.seal(last);
      pushAll(this.writing, this.filling.splice(0));
      const error = await this.write();
      if (error === undefined) group?.resolve();
      else group?.reject(error);
    } while (this.next !== undefined || (this.filling.length > 1 && !this.isFailing));
    this.isWriting = false;
    if (!this.isFailing) this.recordDrops();
    if (this.waitingBytes > 0)
      this.timer ??= this.flushAfter(this.isFailing ? RETRY_MS : GATHER_MS);
  }

  /** Returns the error if not everything was written. */
  private async write(): Promise<unknown> {
    const { clock, output, logger } = this.deps;
    try {
      while (this.writing.length > 0) {
        this.writingSinceMs = clock.monotonicMs();
        const count = await output.write(this.writing);
        for (const { buffer, length } of this.writing.splice(0, count)) {
          this.waitingBytes -= length;
          const isSpare = buffer.length === BATCH_BYTES && this.spare.length < SPARE_BATCHES;
          if (isSpare) this.spare.push(buffer);
        }
      }
    } catch (error) {
      this.failures++;
      if (!this.isFailing) logger.error('failed to write the audit log; retrying', { error });
      this.lastFailure = { code: codeOf(error) ?? 'unknown', message: messageOf(error) };
      return error;
    } finally {
      this.writingSinceMs = undefined;
    }
    if (this.isFailing) logger.info('audit log writes have recovered');
    this.lastFailure = undefined;
    return undefined;
  }
}
