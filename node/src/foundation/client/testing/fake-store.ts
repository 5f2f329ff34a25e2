// The subset of etcd's store that lock and election queues need, for use with FakeServer.
import { assert } from '../../base/assert.ts';
import { KeyValue } from '../../wire/gen/kv.ts';
import {
  CompareTarget,
  DeleteRangeResponse,
  PutResponse,
  RangeResponse,
  ResponseHeader,
  ResponseOp,
  SortOrder,
  TxnResponse,
  type RangeRequest,
  type RequestOp,
  type TxnRequest,
} from '../../wire/gen/rpc.ts';

export class FakeStore {
  revision = 1;
  readonly #kvs = new Map<string, KeyValue>();

  get keys(): string[] {
    return [...this.#kvs.keys()];
  }

  /** Writes a key as another client would. */
  put(key: string, value: Uint8Array = new Uint8Array(), lease = 0n): void {
    const before = this.#kvs.get(key);
    const modRevision = ++this.revision;
    const kv = KeyValue.create({
      key: Buffer.from(key),
      value,
      lease,
      modRevision,
      createRevision: before?.createRevision ?? modRevision,
      version: (before?.version ?? 0) + 1,
    });
    this.#kvs.set(key, kv);
  }

  delete(key: string): void {
    if (this.#kvs.delete(key)) this.revision++;
  }

  /** Always sorts by creation, whatever the request's sort target. */
  range(request: RangeRequest): RangeResponse {
    const from = textOf(request.key);
    const to = textOf(request.rangeEnd);
    const { maxCreateRevision, limit, sortOrder } = request;
    const kvs = [...this.#kvs.entries()]
      .filter(([key]) => (to === '' ? key === from : key >= from && key < to))
      .map(([, kv]) => kv)
      .filter((kv) => maxCreateRevision === 0 || kv.createRevision <= maxCreateRevision)
      .sort((a, b) => a.createRevision - b.createRevision);
    if (sortOrder === SortOrder.DESCEND) kvs.reverse();
    return RangeResponse.create({
      header: this.#header(),
      kvs: limit === 0 ? kvs : kvs.slice(0, limit),
      count: kvs.length,
    });
  }

  txn(request: TxnRequest): TxnResponse {
    const succeeded = request.compare.every((each) => {
      const kv = this.#kvs.get(textOf(each.key));
      if (each.target === CompareTarget.VERSION) return (kv?.version ?? 0) === each.version;
      assert(each.target === CompareTarget.CREATE, 'the comparison is supported');
      return (kv?.createRevision ?? 0) === each.createRevision;
    });
    const responses = (succeeded ? request.success : request.failure).map((op) => this.#run(op));
    return TxnResponse.create({ header: this.#header(), succeeded, responses });
  }

  #run({ requestRange, requestPut, requestDeleteRange }: RequestOp): ResponseOp {
    if (requestRange) return ResponseOp.create({ responseRange: this.range(requestRange) });
    if (requestPut) {
      this.put(textOf(requestPut.key), requestPut.value, requestPut.lease);
      return ResponseOp.create({ responsePut: PutResponse.create() });
    }
    assert(requestDeleteRange !== undefined, 'the operation is supported');
    this.delete(textOf(requestDeleteRange.key));
    return ResponseOp.create({ responseDeleteRange: DeleteRangeResponse.create() });
  }

  #header(): ResponseHeader {
    return ResponseHeader.create({ revision: this.revision });
  }
}

const textOf = (bytes: Uint8Array): string => Buffer.from(bytes).toString();
