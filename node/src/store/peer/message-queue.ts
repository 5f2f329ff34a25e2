// The messages that wait for a connection, limited in number and in bytes.
import { empty } from '../../foundation/base/lists.ts';
import type { Message } from '../../foundation/wire/gen/raft.ts';
import { QUEUE_BYTES } from './limits.ts';

export class MessageQueue {
  private readonly waiting: Message[] = [];
  private readonly maxLength: number;
  private bytes = 0;

  constructor(maxLength: number) {
    this.maxLength = maxLength;
  }

  /** Oldest first. */
  get messages(): readonly Message[] {
    return this.waiting;
  }

  /** Returns false if the queue is full. An empty queue takes a message of any size. */
  offer(message: Message): boolean {
    if (this.waiting.length >= this.maxLength || this.bytes >= QUEUE_BYTES) return false;
    this.waiting.push(message);
    this.bytes += payloadBytesOf(message);
    return true;
  }

  /** Removes and returns the oldest messages. */
  take(count = Infinity): Message[] {
    const taken = this.waiting.splice(0, count);
    for (const message of taken) this.bytes -= payloadBytesOf(message);
    if (this.waiting.length === 0) this.bytes = 0;
    return taken;
  }

  /** Like `take`, but allocates nothing if it removes all messages. */
  drop(count = Infinity): void {
    if (count < this.waiting.length) return void this.take(count);
    empty(this.waiting);
    this.bytes = 0;
  }
}

/** A routed packet carries its message in `responses`. */
function payloadBytesOf({ entries, responses }: Message): number {
  let bytes = 0;
  for (const { data } of entries) bytes += data.length;
  for (const inner of responses) bytes += payloadBytesOf(inner);
  return bytes;
}
