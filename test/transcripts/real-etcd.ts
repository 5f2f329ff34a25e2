// A real etcd on loopback, as a target for transcripts.
import { credentials, Client } from '@grpc/grpc-js';
import type { ServiceError } from '@grpc/grpc-js';
import type { Event } from '../../node/src/foundation/wire/gen/kv.ts';
import * as rpc from '../../node/src/foundation/wire/gen/rpc.ts';
import { decode, encode } from '../../node/src/foundation/wire/index.ts';
import type { Method } from '../../node/src/foundation/wire/index.ts';
import type {
  Read,
  TranscriptTarget,
  Write,
} from '../../node/src/store/storage/mvcc/testing/transcript.ts';
import { startCluster, type TestCluster } from '../support/cluster.ts';

const NONE = new Uint8Array(0);
/** A watch on past revisions is complete after this much silence. */
const SILENCE_MS = 500;

export class RealEtcd implements TranscriptTarget {
  private readonly cluster: TestCluster;
  private client: Client;

  static async create(binary: string): Promise<RealEtcd> {
    return new RealEtcd(await startCluster({ place: () => ({ launch: () => ({ binary }) }) }));
  }

  private constructor(cluster: TestCluster) {
    this.cluster = cluster;
    this.client = this.connect();
  }

  async close(): Promise<void> {
    this.client.close();
    await this.cluster.stop();
  }

  async reopen(): Promise<void> {
    this.client.close();
    await this.cluster.member(0).stop();
    this.cluster.member(0).start();
    await this.cluster.untilHealthy();
    this.client = this.connect();
  }

  async write(writes: readonly Write[]): Promise<{ revision: number; deleted: number[] }> {
    const success = writes.map(requestOp);
    const reply = await this.call(rpc.KVService.txn, rpc.TxnRequest.create({ success }));
    const deletions = reply.responses.map((response) => response.responseDeleteRange);
    return {
      revision: reply.header!.revision,
      deleted: deletions.map((deletion) => deletion?.deleted ?? 0),
    };
  }

  async range(read: Read): ReturnType<TranscriptTarget['range']> {
    const request = rpc.RangeRequest.create({ ...read, rangeEnd: read.rangeEnd ?? NONE });
    const response = await this.call(rpc.KVService.range, request);
    return { kvs: response.kvs, count: response.count, revision: response.header!.revision };
  }

  async compact(revision: number): Promise<void> {
    const request = rpc.CompactionRequest.create({ revision, physical: true });
    await this.call(rpc.KVService.compact, request);
  }

  async hashKv(revision: number): ReturnType<TranscriptTarget['hashKv']> {
    const request = rpc.HashKVRequest.create({ revision });
    const response = await this.call(rpc.MaintenanceService.hashKV, request);
    const { hash, compactRevision, hashRevision } = response;
    const currentRevision = response.header!.revision;
    return { hash, compactRevision, revision: hashRevision, currentRevision };
  }

  async grant(id: bigint): Promise<void> {
    await this.call(rpc.LeaseService.leaseGrant, rpc.LeaseGrantRequest.create({ id, ttl: 9999 }));
  }

  async events(startRevision: number): Promise<Event[]> {
    const { path, request, response } = rpc.WatchService.watch;
    const stream = this.client.makeBidiStreamRequest(
      path,
      (message: rpc.WatchRequest) => Buffer.from(encode(request, message)),
      (bytes: Buffer) => decode(response, new Uint8Array(bytes)),
    );
    const createRequest = rpc.WatchCreateRequest.create({
      key: Uint8Array.of(0),
      rangeEnd: Uint8Array.of(0),
      startRevision,
      prevKv: true,
    });
    stream.write(rpc.WatchRequest.create({ createRequest }));
    const events: Event[] = [];
    stream.on('error', () => undefined); // the cancel below
    await new Promise<void>((resolve) => {
      let timer = setTimeout(resolve, SILENCE_MS);
      stream.on('data', (message: rpc.WatchResponse) => {
        events.push(...message.events);
        clearTimeout(timer);
        timer = setTimeout(resolve, SILENCE_MS);
      });
    });
    stream.cancel();
    return events;
  }

  private connect(): Client {
    return new Client(new URL(this.cluster.member(0).clientUrl).host, credentials.createInsecure());
  }

  private call<Req, Res>(method: Method<Req, Res>, message: Req): Promise<Res> {
    return new Promise((resolve, reject) => {
      this.client.makeUnaryRequest(
        method.path,
        (request: Req) => Buffer.from(encode(method.request, request)),
        (bytes: Buffer) => decode(method.response, new Uint8Array(bytes)),
        message,
        (error: ServiceError | null, response?: Res) =>
          error === null ? resolve(response!) : reject(new Error(error.details)),
      );
    });
  }
}

function requestOp(write: Write): rpc.RequestOp {
  const { key, value, lease } = write;
  const rangeEnd = write.rangeEnd ?? NONE;
  return value === undefined
    ? rpc.RequestOp.create({
        requestDeleteRange: rpc.DeleteRangeRequest.create({ key, rangeEnd }),
      })
    : rpc.RequestOp.create({ requestPut: rpc.PutRequest.create({ key, value, lease }) });
}
