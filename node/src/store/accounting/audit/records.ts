// Adds the fields common to all records (time and member), and makes clients wait for the write in
// blocking mode.
import {
  GrpcStatus,
  messageOf,
  printable,
  StatusError,
  type Clock,
} from '../../../foundation/base/index.ts';
import { Fragment } from './bytes.ts';
import { quoted } from './texts.ts';
import type { AuditWriter } from './writer.ts';
import type { AuditRecord } from './chain.ts';

type RecordWriter = Pick<AuditWriter, 'add' | 'lastSeq' | 'settled'>;

export interface RecordsOptions {
  readonly clock: Clock;
  readonly member: string;
  /** A random string that makes request IDs unique across restarts. */
  readonly start: string;
  readonly isBlocking: boolean;
}

export class Records {
  readonly clock: Clock;
  readonly isBlocking: boolean;
  private readonly member: string;
  /** The prefix of generated request IDs. */
  readonly start: Fragment;
  private requests = 0;
  /** The cached time and member fields, and the monotonic time that they were built for. */
  private beginning = new Fragment('');
  private beginningMs = -Infinity;
  private writer: RecordWriter | undefined;

  constructor({ clock, member, start, isBlocking }: RecordsOptions) {
    this.clock = clock;
    this.isBlocking = isBlocking;
    this.member = quoted(member);
    this.start = new Fragment(`${start}-`);
  }

  writeTo(writer: RecordWriter): void {
    this.writer = writer;
  }

  /** Numbers a request whose client sent no ID. */
  newRequestNumber(): number {
    return ++this.requests;
  }

  /** Returns the ID without quotes. */
  idOfNumber(request: number): string {
    return `${this.start.text}${request}`;
  }

  /** @param atMs the monotonic time of the event */
  beginningAt(atMs: number): Fragment {
    // Records within the same millisecond share one formatted timestamp.
    if (Math.abs(atMs - this.beginningMs) >= 1) {
      const agoMs = this.clock.monotonicMs() - atMs;
      const time = new Date(this.clock.wallMs() - agoMs).toISOString();
      this.beginning = new Fragment(`"time":"${time}","member":${this.member},`);
      this.beginningMs = atMs;
    }
    return this.beginning;
  }

  /** @param fields without a leading or trailing comma */
  textOf(fields: string, atMs = this.clock.monotonicMs()): string {
    return this.beginningAt(atMs).text + fields;
  }

  /** Returns the record's sequence number, or 0 if it was dropped. */
  add(fields: string): number {
    return this.addRecord(this.textOf(fields));
  }

  /** Like `add`, for a record that already includes its time and member. */
  addRecord(record: AuditRecord): number {
    return this.writer?.add(record) === true ? this.writer.lastSeq : 0;
  }

  /** Records an event that is not an API request. */
  event(name: string, fields: Readonly<Record<string, unknown>> = {}): void {
    const more = printable(JSON.stringify(fields)).slice(1, -1);
    this.add(`"event":${quoted(name)}${more === '' ? '' : `,${more}`}`);
  }

  /**
   * Resolves once all added records are written. Returns undefined in batch mode.
   * @param seq the sequence number of the awaited record
   * @param consequence the start of the client's error message if the write fails
   */
  written(seq: number, status: GrpcStatus, consequence: string): Promise<void> | undefined {
    if (!this.isBlocking || this.writer === undefined) return undefined;
    const fail = (reason: string): never => {
      throw new StatusError(status, `${consequence}: the audit log cannot be written (${reason})`);
    };
    return this.writer.settled().then(
      () => (seq === 0 ? fail('the write queue is full') : undefined),
      (error: unknown) => fail(messageOf(error)),
    );
  }
}
