// What a disk holds after a power failure that loses everything unsynced. The log is parsed here,
// independently of the code that replays it.
import { RecordType } from '../../../node/src/store/storage/wal/format.ts';
import { decode } from '../../../node/src/foundation/wire/index.ts';
import { Entry, HardState } from '../../../node/src/foundation/wire/gen/raft.ts';
import { Record, Snapshot } from '../../../node/src/foundation/wire/gen/record.ts';
import { DiskImage } from '../disk/sim-disk.ts';

export interface Stored extends HardState {
  readonly entries: readonly Entry[];
  readonly snapshotIndex: number;
  readonly lastIndex: number;
  readonly paths: readonly string[];
}

export const syncedPart = ({ tree }: DiskImage): DiskImage => new DiskImage(tree.crash(() => 0));

export function storedIn(image: DiskImage): Stored {
  const files = syncedPart(image).tree.files();
  let state = HardState.create();
  let entries: Entry[] = [];
  let snapshotIndex = 0;
  for (const { inode } of files.filter(({ path }) => path.endsWith('.wal'))) {
    const bytes = Buffer.alloc(inode.size);
    inode.readAt(bytes, 0);
    for (const { type, data } of recordsIn(bytes)) {
      if (type === RecordType.State) state = decode(HardState, data);
      if (type === RecordType.Snapshot) snapshotIndex = decode(Snapshot, data).index;
      if (type !== RecordType.Entry) continue;
      const entry = decode(Entry, data);
      entries = [...entries.filter(({ index }) => index < entry.index), entry];
    }
  }
  const lastIndex = Math.max(snapshotIndex, entries.at(-1)?.index ?? 0);
  return { ...state, entries, snapshotIndex, lastIndex, paths: files.map(({ path }) => path) };
}

function* recordsIn(bytes: Buffer): Generator<Record> {
  for (let at = 0; at + 8 <= bytes.length;) {
    const length = bytes.readUInt32LE(at);
    if (length === 0) return;
    yield decode(Record, new Uint8Array(bytes.subarray(at + 8, at + 8 + length)));
    at += 8 + Math.ceil(length / 8) * 8;
  }
}
