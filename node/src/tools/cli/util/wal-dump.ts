// `binnacle util wal dump`: prints the write-ahead log as JSON, one entry per line.
import { formatId, textFromUtf8 } from '../../../foundation/base/index.ts';
import { Wal, readValidSnapshots, type WalState } from '../../../store/storage/index.ts';
import { DecodeError, decode } from '../../../foundation/wire/index.ts';
import { Metadata } from '../../../foundation/wire/gen/etcdserver.ts';
import { ConfChange, EntryType, type Entry } from '../../../foundation/wire/gen/raft.ts';
import { InternalRaftRequest } from '../../../foundation/wire/gen/raft-internal.ts';
import { pathsOf, type Tool } from '../../../operations/recovery/offline/world.ts';

/**
 * Yields the log's metadata, then its entries from the oldest usable snapshot.
 * @throws WalCorruptError, WalMismatchError
 */
export async function* walLines(
  { world, logger }: Tool,
  dataDir: string,
  walDir: string,
): AsyncGenerator<string> {
  const directory = pathsOf(dataDir, walDir).walDir;
  if (!(await Wal.exists(world.disk, directory)))
    throw new Error(`${directory}: write-ahead log not found`);
  const snapshots = await readValidSnapshots(world.disk, directory, logger);
  const log = await readLongest({ world, logger }, directory, snapshots);
  const { nodeId, clusterId } = decode(Metadata, log.metadata);
  const { term, vote, commit } = log.hardState;
  yield line({
    memberId: formatId(nodeId),
    clusterId: formatId(clusterId),
    hardState: { term, vote: formatId(vote), commit },
    snapshots: snapshots.map(({ index, term: snapshotTerm }) => ({ index, term: snapshotTerm })),
  });
  for (const entry of log.entries) yield line(described(entry));
}

/**
 * Reads from the oldest snapshot after which the log is contiguous. A snapshot sent by the leader
 * leaves a gap, and the log may also list a snapshot that predates its oldest segment.
 */
async function readLongest(
  { world, logger }: Tool,
  directory: string,
  snapshots: readonly { readonly index: number; readonly term: number }[],
): Promise<WalState> {
  const [oldest = { index: 0, term: 0 }, ...newer] = snapshots;
  try {
    return await Wal.read(world.disk, directory, oldest, logger);
  } catch (error) {
    if (newer.length === 0) throw error;
    return readLongest({ world, logger }, directory, newer);
  }
}

function described({ index, term, type, data }: Entry): object {
  if (data.length === 0) return { index, term, type: 'empty' };
  if (type === EntryType.EntryNormal) return { index, term, type: 'normal', ...requestIn(data) };
  if (type === EntryType.EntryConfChange) {
    const { type: kind, nodeId, context } = decode(ConfChange, data);
    const change = { type: kind, nodeId: formatId(nodeId), context: textOf(context) };
    return { index, term, type: 'confChange', change };
  }
  return { index, term, type: 'confChangeV2', data: textOf(data) };
}

/** etcd 3.5 and earlier also wrote v2 API requests, which are printed undecoded. */
function requestIn(data: Uint8Array): object {
  try {
    return { request: readable(decode(InternalRaftRequest, data)) };
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    return { data: textOf(data) };
  }
}

/** Omits absent fields, and prints IDs in hex and bytes as text or base64. */
function readable(value: unknown): unknown {
  if (typeof value === 'bigint') return formatId(value);
  if (value instanceof Uint8Array) return textOf(value);
  if (Array.isArray(value)) return value.map(readable);
  if (typeof value !== 'object' || value === null) return value;
  const fields = Object.entries(value).filter(
    ([name, field]) => field !== undefined && !(name === 'id' && field === 0n),
  );
  return Object.fromEntries(fields.map(([name, field]) => [name, readable(field)]));
}

function textOf(bytes: Uint8Array): unknown {
  const text = textFromUtf8(bytes);
  return text ?? { base64: bytes.toBase64() };
}

const line = (value: object): string => `${JSON.stringify(value)}\n`;
