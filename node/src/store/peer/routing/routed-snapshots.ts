// Sends a snapshot to a member that cannot be dialed. The sender offers it, and the receiver
// requests one piece at a time, so a relay never holds more than that and the path can change
// meanwhile.
import { textFromUtf8, type MemberId } from '../../../foundation/base/index.ts';
import { EMPTY_BYTES } from '../../../foundation/base/text.ts';
import { Message, MessageType } from '../../../foundation/wire/gen/raft.ts';
import { decode, encode } from '../../../foundation/wire/index.ts';
import { SNAPSHOT_STALL_TIMEOUT_MS } from '../limits.ts';
import type { OutgoingSnapshot } from '../options.ts';
import { observeReceive, observeSend, type SnapshotObserver } from '../snapshot-events.ts';
import type { RoutedMember, RoutedRequest, RoutedResponse, RouterDeps } from './deps.ts';
import type { RoutedCalls } from './routed-calls.ts';

/** Small enough not to delay the heartbeats on the same stream. */
const PIECE_BYTES = 256 * 1024;

interface Transfer {
  readonly pieces: AsyncGenerator<Uint8Array, undefined>;
  /** The last piece that was requested, kept in case it was lost. Empty at the end. */
  piece: Promise<Uint8Array>;
  number: number;
  deadlineMs: number;
}

export class RoutedSnapshots {
  private readonly member: RoutedMember;
  private readonly calls: RoutedCalls;
  private readonly observer: SnapshotObserver;
  /** By receiver and transfer ID. */
  private readonly transfers = new Map<string, Transfer>();

  constructor({ member, metrics = {} }: RouterDeps, calls: RoutedCalls) {
    this.member = member;
    this.calls = calls;
    this.observer = { clock: member.world.clock, logger: member.logger, metrics };
  }

  async send(snapshot: OutgoingSnapshot): Promise<boolean> {
    const { message, database } = snapshot;
    const id = this.member.world.random.uint32();
    const piece = Promise.resolve(EMPTY_BYTES);
    const transfer = { pieces: piecesOf(snapshot), piece, number: 0, deadlineMs: this.deadlineMs };
    this.transfers.set(`${message.to} ${id}`, transfer);
    const offer = { path: `snapshot/${id}`, body: encode(Message, message) };
    const isSent = await observeSend(this.observer, snapshot, async () => {
      bodyOf(await this.calls.call(message.to, offer, transfer));
    });
    this.transfers.delete(`${message.to} ${id}`);
    if (transfer.number > 0) await transfer.pieces.return(undefined);
    else await database[Symbol.asyncIterator]().return?.();
    this.member.reportSnapshot(message.to, isSent);
    return isSent;
  }

  /** Undefined if the request is not about a snapshot. */
  serve({ path, body }: RoutedRequest, from: MemberId): Promise<RoutedResponse> | undefined {
    if (!path.startsWith('snapshot/')) return undefined;
    const [, id, number] = path.split('/');
    const result =
      number === undefined
        ? this.receive(decode(Message, body), path, from)
        : this.piece(this.transfers.get(`${from} ${id}`), Number(number));
    return result.then((bytes) => ({ status: 200, body: bytes }));
  }

  private get deadlineMs(): number {
    return this.member.world.clock.monotonicMs() + SNAPSHOT_STALL_TIMEOUT_MS;
  }

  private piece(transfer: Transfer | undefined, number: number): Promise<Uint8Array> {
    if (transfer?.number === number - 1) {
      transfer.number = number;
      transfer.deadlineMs = this.deadlineMs;
      transfer.piece = transfer.piece.then(
        async () => (await transfer.pieces.next()).value ?? EMPTY_BYTES,
      );
    }
    if (transfer?.number !== number) throw new Error('the snapshot transfer was interrupted');
    return transfer.piece;
  }

  private async receive(message: Message, path: string, from: MemberId): Promise<Uint8Array> {
    const index = message.snapshot?.metadata?.index;
    const isAddressed = message.from === from && message.to === this.member.localId;
    if (message.type !== MessageType.MsgSnap || index === undefined || !isAddressed)
      throw new Error('the offer is not a snapshot for this member');
    const fetch = async (number: number): Promise<Uint8Array> => {
      const request = { path: `${path}/${number}`, body: EMPTY_BYTES };
      return bodyOf(await this.calls.call(from, request, { deadlineMs: this.deadlineMs }));
    };
    // An outdated offer fails here, before it touches the disk.
    let piece = await fetch(1);
    let sizeBytes = 0;
    async function* database(): AsyncGenerator<Uint8Array> {
      for (let number = 2; piece.length > 0; piece = await fetch(number++)) {
        sizeBytes += piece.length;
        // The consumer frees each piece, and other messages can share this one's buffer.
        yield new Uint8Array(piece);
      }
    }
    await observeReceive(this.observer, message, async () => {
      await this.member.snapshots.receive(index, database());
      if (piece.length > 0) throw new Error('the database was not read completely');
      return sizeBytes;
    });
    this.member.receive([message]);
    return EMPTY_BYTES;
  }
}

async function* piecesOf(snapshot: OutgoingSnapshot): AsyncGenerator<Uint8Array, undefined> {
  let sizeBytes = 0;
  for await (const bytes of snapshot.database) {
    sizeBytes += bytes.length;
    for (let at = 0; at < bytes.length; at += PIECE_BYTES)
      yield bytes.subarray(at, at + PIECE_BYTES);
  }
  if (sizeBytes !== snapshot.sizeBytes)
    throw new Error(`snapshot has ${sizeBytes} bytes, expected ${snapshot.sizeBytes}`);
}

function bodyOf({ status, body }: RoutedResponse): Uint8Array {
  if (status !== 200) throw new Error(textFromUtf8(body));
  return body;
}
