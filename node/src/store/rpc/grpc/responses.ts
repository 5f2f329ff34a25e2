// The sending side of a call: encodes messages, charges them to the connection's budget and queues
// them on the stream. It is a base class instead of a separate object to save an allocation per
// call.
import { reportAllocation } from '../../../foundation/base/bytes.ts';
import {
  MessageBlock,
  writeMessagePrefix,
  type ResponseStream,
} from '../../../foundation/base/call.ts';
import type { ClientCosts } from '../../../foundation/base/client-costs.ts';
import { GrpcStatus } from '../../../foundation/base/errors.ts';
import { EncodedMessage, StreamedMessage } from '../../../foundation/wire/encoded.ts';
import { Writer } from '../../../foundation/wire/writer.ts';
import type { Stream } from '../h2/stream.ts';
import { Reservation } from '../memory/reservation.ts';
import type { CallEnvironment, MethodEntry } from './environment.ts';
import { PREFIX_BYTES } from './message-reader.ts';
import { responseBlock } from './status.ts';

/** `send` returns false above this size, and `drained` resolves below half of it. */
const STREAM_QUEUE_BYTES = 128 * 1024;

export abstract class Responses implements ResponseStream<unknown> {
  protected readonly environment: CallEnvironment;
  protected readonly stream: Stream;
  protected readonly entry: MethodEntry;
  protected readonly subtype: string;
  /** The status has been determined, and nothing more can be sent. */
  protected ended = false;
  protected headersSent = false;
  protected reservation: Reservation | undefined = undefined;
  private drainWaiters: (() => void)[] | undefined = undefined;

  constructor(environment: CallEnvironment, stream: Stream, entry: MethodEntry, subtype: string) {
    this.environment = environment;
    this.stream = stream;
    this.entry = entry;
    this.subtype = subtype;
  }

  /** The client that responses are attributed to. */
  abstract readonly client: ClientCosts | undefined;

  /** Sets the status, which is sent after the queued messages. */
  protected abstract finish(status: GrpcStatus, message: string, canceled?: boolean): void;

  /** Ends the call because its response exceeds the memory budget. */
  protected abstract failOverBudget(): void;

  get backpressure(): Reservation | undefined {
    if (!this.ended) this.reservation ??= new Reservation(this.stream.connection.hold);
    return this.reservation;
  }

  end(status: GrpcStatus = GrpcStatus.OK, message = ''): void {
    this.finish(status, message);
  }

  flushed(): void {
    const waiters = this.drainWaiters;
    if (waiters === undefined || !this.hasCapacity) return;
    this.drainWaiters = undefined;
    for (const wake of waiters) wake();
  }

  closed(): void {
    this.reservation?.onSent();
  }

  private get hasCapacity(): boolean {
    const queued = this.stream.queuedBytes;
    if (this.ended || queued === 0) return true;
    return queued <= STREAM_QUEUE_BYTES / 2 && !this.stream.connection.hold.isUnderPressure;
  }

  send(message: unknown): boolean {
    if (message instanceof MessageBlock) return this.sendBlock(message);
    if (message instanceof EncodedMessage) return this.sendKept(message);
    const codec = this.entry.method.response;
    const length = codec.sizeOf(message);
    const writer = this.memory(PREFIX_BYTES + length);
    if (writer === undefined) return false;
    writer.position = writeMessagePrefix(writer.bytes, writer.position, length);
    codec.write(message, writer);
    return this.sendMemory(writer.bytes, PREFIX_BYTES + length);
  }

  private sendBlock(messages: MessageBlock): boolean {
    const { size, count } = messages;
    const writer = this.memory(size);
    if (writer === undefined) return false;
    messages.write(writer.bytes, writer.position);
    return this.sendMemory(writer.bytes, size, count);
  }

  /** Sends a pre-encoded message without copying it, then releases its memory. */
  private sendKept(message: EncodedMessage): boolean {
    const { parts, sizeBytes, release } = message;
    const hasCapacity = this.sendParts(parts, sizeBytes);
    const { stream } = this;
    const { hold } = stream.connection;
    if (this.ended) release?.();
    else if (release === undefined) stream.share(parts);
    else if (message instanceof StreamedMessage) {
      stream.share(parts);
      (stream.pooled ??= []).push(message);
    } else {
      const bytes = stream.queuedBytes;
      const giveBack = (): void => {
        hold.addResponse(-bytes);
        release();
      };
      stream.lent = { bytes, giveBack };
    }
    return hasCapacity;
  }

  private sendParts(parts: readonly Uint8Array[], length: number): boolean {
    if (this.ended || !this.admit(PREFIX_BYTES + length)) return false;
    const prefix = Buffer.allocUnsafe(PREFIX_BYTES);
    writeMessagePrefix(prefix, 0, length);
    return this.enqueue([prefix, ...parts], PREFIX_BYTES + length);
  }

  drained(): Promise<void> {
    return new Promise((resolve) => {
      if (this.hasCapacity) resolve();
      else (this.drainWaiters ??= []).push(resolve);
    });
  }

  /** Charges a response before it is allocated, or ends the call. */
  private admit(size: number): boolean {
    if (this.stream.connection.hold.tryAddResponse(size, this.reservation?.bytes)) return true;
    this.failOverBudget();
    return false;
  }

  /** Charges and allocates `size` bytes for messages and their prefixes. */
  private memory(size: number): Writer | undefined {
    if (this.ended || !this.admit(size)) return undefined;
    this.sendHeaders();
    const { sender } = this.stream.connection;
    if (sender.canPlace(this.stream, size)) return sender.placeData(size);
    reportAllocation(size);
    return new Writer(Buffer.allocUnsafe(size));
  }

  /** Sends what was written to the buffer from `memory`. */
  private sendMemory(bytes: Uint8Array, size: number, count = 1): boolean {
    if (bytes.length === size) return this.enqueue([bytes], size, count);
    const { stream } = this;
    const { hold, sender } = stream.connection;
    this.observeSent(size, count);
    hold.addResponse(-size);
    sender.placed(stream, size);
    return true;
  }

  /** `size` includes the prefixes of all `count` messages. */
  protected observeSent(size: number, count: number): void {
    const { path, kind } = this.entry;
    const bytes = size - count * PREFIX_BYTES;
    this.environment.observer?.sent?.(path, kind, bytes, count);
    if (this.client !== undefined) this.client.sentBytes += bytes;
  }

  /** Queues a response that has already been charged. */
  private enqueue(parts: readonly Uint8Array[], size: number, count = 1): boolean {
    const { stream } = this;
    const { hold, sender } = stream.connection;
    this.observeSent(size, count);
    this.sendHeaders();
    for (const part of parts) if (part.length > 0) stream.queue.push(part);
    stream.queuedBytes += size;
    sender.list(stream);
    return stream.queuedBytes < STREAM_QUEUE_BYTES && !hold.isUnderPressure;
  }

  private sendHeaders(): void {
    if (this.headersSent) return;
    this.headersSent = true;
    this.stream.connection.sender.pushHeaders(this.stream.id, responseBlock(this.subtype), false);
  }
}
