// Verifies the hash chains of audit logs, and tracks the span of records that each one proves.
import { dirname } from 'node:path';
import {
  LINE_END,
  MAX_RECORDS_PER_HASH,
  hashOf,
  summaryOf,
  type ChainPosition,
  type ReadRecord,
} from './chain.ts';

export interface AuditFinding {
  /**
   * `unreadable`: records could not be read at all. `unproved`: records are missing, changed, or
   * not covered by a hash.
   */
  readonly kind: 'unreadable' | 'unproved' | 'note';
  /** `FILE:LINE`, or `FILE` */
  readonly place: string;
  readonly text: string;
}

export interface VerifiedSpan {
  member: string | undefined;
  readonly firstSeq: number;
  firstTime: string | undefined;
  readonly firstPlace: string;
  lastSeq: number;
  lastTime: string | undefined;
  lastPlace: string;
  hash: string;
  /** Whether the last record is a `stop` event. */
  isStopped: boolean;
  /** Number of restarts not preceded by a `stop` event. */
  uncleanStops: number;
}

/** The records since the last hash. */
interface Run {
  /** The sequence number of the last record. */
  seq: number;
  /** The preceding hash. Undefined if it is unknown or a record is missing. */
  hash: string | undefined;
  count: number;
  /** The location of the first record. */
  place: string;
  readonly lines: string[];
}

export class ChainCheck {
  readonly findings: AuditFinding[] = [];
  private readonly spans = new Map<string, VerifiedSpan>();
  private log = '';
  private run: Run | undefined;
  /** Hashes by sequence number, kept only while a copy of the file may follow. */
  private readonly seals = new Map<number, string>();
  private hasCopy = false;
  private isOverlapReported = false;
  private records: string[] = [];

  report(kind: AuditFinding['kind'], place: string, text: string): void {
    this.findings.push({ kind, place, text });
  }

  get hasRecords(): boolean {
    return this.records.length > 0;
  }

  get hasUnsealed(): boolean {
    return (this.run?.count ?? 0) > 0;
  }

  /** Returns the record lines checked since the previous call. */
  takeRecords(): string[] {
    const { records } = this;
    this.records = [];
    return records;
  }

  /**
   * @param hasCopy the next file starts at the same record, as a file and its compressed copy do
   */
  beginFile(log: string, hasCopy: boolean): void {
    if (!this.hasCopy) this.seals.clear();
    this.log = log;
    this.hasCopy = hasCopy;
    this.isOverlapReported = false;
  }

  /** Handles a header line, which starts a file or, on standard output, a process. */
  head({ chain, seq, hash }: ChainPosition, place: string): void {
    this.endRun(false);
    this.log = chain;
    this.startRun(seq, hash, place);
  }

  private startRun(seq: number, hash: string | undefined, place: string): Run {
    const span = this.spans.get(this.log);
    if (span === undefined) this.spans.set(this.log, emptySpan(seq, hash ?? '', place));
    else if (seq > span.lastSeq) {
      const gap = missing(span.lastSeq + 1, seq);
      this.report('unproved', place, `${gap} between ${span.lastPlace} and here`);
    } else if (seq === span.lastSeq && hash !== undefined && hash !== span.hash)
      this.report(
        'unproved',
        place,
        `does not continue from ${span.lastPlace}; one of the two was modified`,
      );
    return (this.run = { seq, hash, count: 0, place, lines: [] });
  }

  record(record: ReadRecord, line: string, place: string): void {
    const { seq, hash } = record;
    if (this.run === undefined) this.report('unproved', place, NO_HEADER);
    const run = this.run ?? this.startRun(seq - 1, undefined, place);
    if (seq !== run.seq + 1) {
      run.hash = undefined;
      const text =
        seq > run.seq
          ? `${missing(run.seq + 1, seq - 1)} before this one`
          : `record ${seq} follows record ${run.seq}`;
      this.report('unproved', place, text);
    }
    if (run.count++ === 0) run.place = place;
    run.seq = seq;
    if (seq > this.span.lastSeq) this.noteEvent(record, place);
    if (hash !== undefined) return this.seal(run, record, hash, line, place);
    run.lines.push(line);
    if (run.count < MAX_RECORDS_PER_HASH) return;
    // No hash covers this many records, and a file without hashes must not be buffered in memory.
    if (run.hash !== undefined) this.report('unproved', run.place, NO_HASHES);
    run.hash = undefined;
    this.records.push(...run.lines.splice(0));
  }

  private seal(run: Run, record: ReadRecord, hash: string, line: string, place: string): void {
    const { seq, body } = record;
    const text = `${run.hash}${LINE_END}${[...run.lines, body].join('\n')}`;
    const isIntact = run.hash !== undefined && hashOf(Buffer.from(text, 'latin1')) === hash;
    if (run.hash !== undefined && !isIntact)
      this.report('unproved', run.place, changed(seq - run.count + 1, seq));
    const { span } = this;
    const isCopy = isIntact && this.seals.get(seq) === hash;
    if (!isCopy) this.records.push(...run.lines, line);
    if (seq - run.count >= span.lastSeq) {
      if (this.hasCopy) this.seals.set(seq, hash);
    } else if (isIntact && !isCopy && !this.isOverlapReported) {
      this.isOverlapReported = true;
      this.report(
        'unproved',
        place,
        `record ${seq} appears twice, and the two files are not identical copies`,
      );
    }
    if (seq > span.lastSeq)
      Object.assign(span, {
        lastSeq: seq,
        lastTime: summaryOf(record).time,
        lastPlace: place,
        hash,
      });
    this.run = { seq, hash, count: 0, place, lines: [] };
  }

  /** @param isGrowing the hash of the last records is still being written */
  endRun(isGrowing: boolean): void {
    const { run } = this;
    this.run = undefined;
    if (run === undefined || run.count === 0) return;
    this.records.push(...run.lines);
    if (isGrowing) return;
    const count = run.count === 1 ? 'the last record has' : `the last ${run.count} records have`;
    this.report('unproved', run.place, `${count} no hash and cannot be verified`);
  }

  private get span(): VerifiedSpan {
    return this.spans.get(this.log)!; // every run has a span
  }

  /** Reports the events that the log recorded about itself. */
  private noteEvent(record: ReadRecord, place: string): void {
    const { span } = this;
    const { time, member, event } = summaryOf(record);
    const detail = (name: string) => new RegExp(`,"${name}":"?(\\w+)`).exec(record.body)?.[1];
    span.firstTime ??= time;
    span.member ??= member && Buffer.from(member, 'latin1').toString();
    if (event === 'start' && !span.isStopped && record.seq > span.firstSeq) {
      span.uncleanStops++;
      this.report('note', place, UNCLEAN_STOP);
    } else if (event === 'torn')
      this.report(
        'note',
        place,
        `the member truncated ${detail('bytes')} bytes left by an interrupted write`,
      );
    else if (event === 'reopened')
      this.report('note', place, `another program had ${detail('reason')} the previous file`);
    else if (event === 'dropped')
      this.report(
        'unproved',
        place,
        `${detail('records')} records were dropped before this one, because the log could not be written`,
      );
    span.isStopped = event === 'stop';
  }

  /** Returns the spans that contain records, oldest first. */
  finish(): VerifiedSpan[] {
    const spans: VerifiedSpan[] = [];
    for (const span of this.spans.values()) {
      const { member, firstSeq, firstPlace, lastSeq } = span;
      if (lastSeq < firstSeq) {
        this.report('unproved', firstPlace, 'this log has no records that can be verified');
        continue;
      }
      // Retention removes the oldest files first, so it cannot explain a gap after an older log.
      const directory = dirname(firstPlace);
      const hasOlder = spans.some(
        (older) => older.member === member && dirname(older.firstPlace) === directory,
      );
      if (firstSeq > 1 && hasOlder)
        this.report('unproved', firstPlace, `${missing(1, firstSeq - 1)} before this file`);
      spans.push(span);
    }
    return spans;
  }
}

const emptySpan = (after: number, hash: string, place: string): VerifiedSpan => ({
  member: undefined,
  firstSeq: after + 1,
  firstTime: undefined,
  firstPlace: place,
  lastSeq: after,
  lastTime: undefined,
  lastPlace: place,
  hash,
  isStopped: false,
  uncleanStops: 0,
});

const changed = (first: number, last: number): string =>
  first === last
    ? `record ${last} or the hash before it was modified`
    : `one of records ${first} to ${last}, which share a hash, was modified`;

const missing = (first: number, last: number): string =>
  first === last ? `record ${first} is missing` : `records ${first} to ${last} are missing`;

const NO_HEADER = 'the header line is missing, so the first records cannot be verified';
const NO_HASHES = 'hashes are missing from this line onward';
const UNCLEAN_STOP =
  'the member did not shut down cleanly before this start; in batch mode, its last records may never have been written';
