// Converts a call's responses to JSON, and writes them in order.
//
// A small response is written at once. A large one is converted in steps, between which other
// clients are served. It is measured first, so that its memory is reserved before its first byte.
import { uninitializedBytes } from '../../../foundation/base/bytes.ts';
import { FairQueue, type QueuedCaller } from '../../../foundation/base/fair-queue.ts';
import { runToCompletion, type Steps } from '../../../foundation/base/steps.ts';
import type { Clock } from '../../../foundation/base/world.ts';
import {
  SharedMessage,
  estimateJsonBytes,
  type EncodedMessage,
} from '../../../foundation/wire/encoded.ts';
import { JsonWriter } from '../../../foundation/wire/json/json-writer.ts';
import { LongMessage, STEP_BYTES } from '../../../foundation/wire/json/long-message.ts';
import { SharedFields } from '../../../foundation/wire/json/shared-fields.ts';
import { writeMessage } from '../../../foundation/wire/json/to-json.ts';
import { Reader } from '../../../foundation/wire/reader.ts';
import { clientDisconnected } from '../http/exchange.ts';
import type { Reservation } from '../memory/reservation.ts';

/** Watchers that keep up receive an event within this time, and so share its conversion. */
const SHARED_FOR_MS = 1_000;
/** A larger message is converted for each of its receivers, which needs no intermediate copy. */
const MAX_SHARED_BYTES = 4 * 1024 * 1024;
/** Base64 and field names usually make JSON this many times as large as protobuf. */
const JSON_FACTOR = 2;

/** Receives a call's responses as JSON. */
export interface JsonOutput {
  /** The text before and after each response. */
  readonly envelope: readonly [before: string, after: string];
  /**
   * Present if a response can be sent in pieces. Clients of a stream parse each HTTP chunk or
   * WebSocket message on its own, so they need a response in one piece.
   */
  startPieces?(totalBytes: number): void;
  /**
   * Sends a response or a piece. Returns false if the client is not keeping up; wait for `drained`.
   */
  send(json: Uint8Array): boolean;
  drained(): Promise<void>;
}

/** What the calls of one gateway share. */
export class JsonConverter {
  private readonly clock: Clock;
  private readonly steps = new FairQueue(1);
  private readonly shared = new SharedFields();
  private readonly scratch = new JsonWriter(new Uint8Array(4 * STEP_BYTES));
  private isClearingDue = false;

  constructor(clock: Clock) {
    this.clock = clock;
  }

  /** Each event-loop iteration runs one step, of one call. */
  nextStep(call: QueuedCaller): Promise<void> {
    return this.steps.run(call, () => this.clock.yieldNow());
  }

  /** Converts a message of at most STEP_BYTES. */
  convert(type: string, message: EncodedMessage, [before, after]: JsonOutput['envelope']) {
    const { scratch } = this;
    scratch.length = 0;
    scratch.ascii(before);
    if (message instanceof SharedMessage) {
      runToCompletion(this.sharedSteps(scratch, type, message));
    } else {
      const { parts, sizeBytes } = message;
      const bytes = parts.length === 1 ? parts[0]! : Buffer.concat(parts);
      writeMessage(scratch, type, new Reader(bytes), sizeBytes);
    }
    scratch.ascii(after);
    return Buffer.from(scratch.take());
  }

  /** Returns a function that converts a message of any size, as often as it is called. */
  inSteps(type: string, message: EncodedMessage, [before, after]: JsonOutput['envelope']) {
    const isShared = message instanceof SharedMessage && message.sizeBytes <= MAX_SHARED_BYTES;
    const long = isShared ? undefined : new LongMessage(type, message.parts);
    const stepsOf = (writer: JsonWriter) =>
      long?.write(writer) ?? this.sharedSteps(writer, type, message);
    return function* (writer: JsonWriter): Steps<void> {
      writer.ascii(before);
      yield* stepsOf(writer);
      writer.ascii(after);
    };
  }

  private *sharedSteps(writer: JsonWriter, type: string, { parts }: EncodedMessage): Steps<void> {
    try {
      yield* this.shared.write(writer, type, parts);
    } finally {
      this.clearSharedSoon();
    }
  }

  private clearSharedSoon(): void {
    if (this.isClearingDue) return;
    this.isClearingDue = true;
    this.clock.after(SHARED_FOR_MS, () => {
      this.isClearingDue = false;
      this.shared.clear();
    });
  }
}

interface Deps {
  readonly converter: JsonConverter;
  readonly output: JsonOutput;
  readonly reservation: Reservation | undefined;
  /** The full name of the response message. */
  readonly type: string;
  readonly call: QueuedCaller & { failed(error: unknown): void };
  /** Called when the first piece of a response is sent, after which no error can be reported. */
  readonly onStarted: () => void;
}

export class JsonResponses {
  private readonly deps: Deps;
  /** The first one is being written. */
  private readonly queue: EncodedMessage[] = [];
  private writing: Promise<void> | undefined = undefined;
  private isReleaseDue = false;
  private isClosed = false;

  constructor(deps: Deps) {
    this.deps = deps;
  }

  /** Resolves once the queued responses are written. Undefined if there are none. Never rejects. */
  get pending(): Promise<void> | undefined {
    return this.writing;
  }

  reserve(bytes: number, keyValues = 0): Promise<void> | undefined {
    this.isReleaseDue = false;
    return this.deps.reservation?.reserve(this.costOf(bytes, keyValues));
  }

  tryReserve(bytes: number, keyValues = 0): boolean {
    const isReserved = this.deps.reservation?.tryReserve(this.costOf(bytes, keyValues)) ?? true;
    if (isReserved) this.isReleaseDue = false;
    return isReserved;
  }

  /** A queued response still needs the reservation. */
  release(): void {
    if (this.writing === undefined) this.deps.reservation?.release();
    else this.isReleaseDue = true;
  }

  /** @returns false if the caller must wait for `drained` */
  send(message: EncodedMessage): boolean {
    if (this.writing === undefined && message.sizeBytes <= STEP_BYTES) {
      try {
        return this.writeSmall(message);
      } finally {
        message.release?.();
      }
    }
    this.queue.push(message);
    this.writing ??= this.writeQueue();
    return false;
  }

  async drained(): Promise<void> {
    while (this.writing !== undefined) await this.writing;
    if (!this.isClosed) await this.deps.output.drained();
  }

  /** Abandons the queued responses. */
  close(): void {
    this.isClosed = true;
    this.deps.reservation?.close();
  }

  /** What a response occupies in both encodings, given the size of the binary one. */
  costOf(bytes: number, keyValues = 0): number {
    if (this.deps.output.startPieces === undefined)
      return bytes + estimateJsonBytes(bytes, keyValues);
    return bytes + Math.min(bytes, JSON_FACTOR * STEP_BYTES);
  }

  private writeSmall(message: EncodedMessage): boolean {
    const { converter, type, output } = this.deps;
    return output.send(converter.convert(type, message, output.envelope));
  }

  private async writeQueue(): Promise<void> {
    const { queue } = this;
    try {
      for (let message = queue[0]; message !== undefined; message = queue[0]) {
        await this.nextStep();
        if (message.sizeBytes <= STEP_BYTES) this.writeSmall(message);
        else await this.writeLarge(message);
        queue.shift()?.release?.();
        // The fragments of a large revision are converted only as the client reads them.
        if (queue.length > 0 && message.sizeBytes > STEP_BYTES) await this.deps.output.drained();
      }
    } catch (error) {
      for (const message of queue.splice(0)) message.release?.();
      if (!this.isClosed) this.deps.call.failed(error);
    }
    this.writing = undefined;
    if (this.isReleaseDue) this.release();
  }

  private async writeLarge(message: EncodedMessage): Promise<void> {
    const { converter, type, output } = this.deps;
    const convert = converter.inSteps(type, message, output.envelope);
    const counter = new JsonWriter();
    for (const _ of convert(counter)) await this.nextStep();

    if (output.startPieces === undefined) {
      await this.cover(message.sizeBytes + counter.length);
      const writer = new JsonWriter(uninitializedBytes(counter.length));
      for (const _ of convert(writer)) await this.nextStep();
      output.send(writer.take());
      return;
    }

    await this.cover(message.sizeBytes);
    this.deps.onStarted();
    output.startPieces(counter.length);
    const writer = new JsonWriter(new Uint8Array(JSON_FACTOR * STEP_BYTES));
    for (const _ of convert(writer)) {
      if (writer.length < STEP_BYTES / 2) continue;
      if (!output.send(Buffer.from(writer.take()))) await output.drained();
      await this.nextStep();
    }
    output.send(writer.take());
  }

  /** Waits until the reservation has at least this size. */
  private async cover(bytes: number): Promise<void> {
    const { reservation } = this.deps;
    // The handler shares the reservation, and can end a wait early by asking for another size.
    for (let wait = reservation?.reserve(bytes); wait; wait = reservation?.reserve(bytes))
      await wait;
    if (this.isClosed) throw clientDisconnected();
  }

  /** @throws once the call has ended */
  private async nextStep(): Promise<void> {
    await this.deps.converter.nextStep(this.deps.call);
    if (this.isClosed) throw clientDisconnected();
  }
}
