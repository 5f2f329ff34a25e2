// The index and term of the last entry applied to the backend. They are written in the same
// transaction as the entry's changes, so a restart neither skips an entry nor applies one twice
// (etcd: server/etcdserver/cindex, storage/schema/cindex.go, confstate.go).
import { textFromUtf8, utf8FromText } from '../../foundation/base/index.ts';
import type { ClusterMember } from './member-json.ts';
import type { RecordBucket } from '../storage/index.ts';
import { ConfState } from '../../foundation/wire/gen/raft.ts';

const INDEX_KEY = utf8FromText('consistent_index');
const TERM_KEY = utf8FromText('term');
const CONF_STATE_KEY = utf8FromText('confState');

export class ConsistentIndex {
  index = 0;
  term = 0;
  confState: ConfState | undefined;

  load(meta: RecordBucket): void {
    this.index = numberFrom(meta.get(INDEX_KEY));
    this.term = numberFrom(meta.get(TERM_KEY));
  }

  set(index: number, term: number): void {
    this.index = index;
    this.term = term;
  }

  /** Called inside the transaction, just before it commits. */
  write(meta: RecordBucket): void {
    if (this.index === 0) return;
    meta.put(INDEX_KEY, bytesFrom(this.index));
    meta.put(TERM_KEY, bytesFrom(this.term));
    if (this.confState !== undefined)
      meta.put(CONF_STATE_KEY, utf8FromText(confStateJson(this.confState)));
  }
}

export function confStateOf(members: readonly ClusterMember[]): ConfState {
  const idsOf = (isLearner: boolean) =>
    members.filter((member) => member.isLearner === isLearner).map((member) => member.id);
  return ConfState.create({ voters: idsOf(false), learners: idsOf(true) });
}

/** The raft position recorded in a backend or a copy of it. */
export interface BackendPosition {
  readonly index: number;
  readonly term: number;
  readonly confState: ConfState | undefined;
}

export function positionIn(get: (key: Uint8Array) => Uint8Array | undefined): BackendPosition {
  const confState = get(CONF_STATE_KEY);
  return {
    index: numberFrom(get(INDEX_KEY)),
    term: numberFrom(get(TERM_KEY)),
    confState: confState === undefined ? undefined : confStateFrom(textFromUtf8(confState) ?? ''),
  };
}

/** Parses only voters and learners, because Binnacle never uses joint configurations. */
function confStateFrom(json: string): ConfState {
  const ids = (name: string): bigint[] => {
    const list = new RegExp(`"${name}":\\[([0-9,]*)\\]`).exec(json)?.[1] ?? '';
    return list === '' ? [] : list.split(',').map(BigInt);
  };
  return ConfState.create({ voters: ids('voters'), learners: ids('learners') });
}

function numberFrom(bytes: Uint8Array | undefined): number {
  if (bytes === undefined) return 0;
  return Number(new DataView(bytes.buffer, bytes.byteOffset, 8).getBigUint64(0));
}

function bytesFrom(value: number): Uint8Array {
  const bytes = new Uint8Array(8);
  new DataView(bytes.buffer).setBigUint64(0, BigInt(value));
  return bytes;
}

function confStateJson(confState: ConfState): string {
  const list = (name: string, ids: readonly bigint[]) =>
    ids.length === 0 ? [] : [`"${name}":[${ids.join(',')}]`];
  const fields = [
    ...list('voters', confState.voters),
    ...list('learners', confState.learners),
    ...list('voters_outgoing', confState.votersOutgoing),
    ...list('learners_next', confState.learnersNext),
    `"auto_leave":${confState.autoLeave}`,
  ];
  return `{${fields.join(',')}}`;
}
