// Summarizes a snapshot file or a member's database.
import {
  Crc32cStream,
  LargeSet,
  bytesFromLatin1,
  latin1FromRange,
  textFromUtf8,
  utf8FromText,
} from '../../../foundation/base/index.ts';
import {
  IndexedFields,
  ReadOnlyBackend,
  RecordRun,
  checkFile,
  mainAt,
} from '../../../store/storage/index.ts';
import { withDecompressed } from '../../../operations/recovery/offline/compressed-snapshot.ts';
import { requireFile, type Tool } from '../../../operations/recovery/offline/world.ts';

export interface SnapshotStatus {
  /** CRC-32C of all bucket names, keys and values. */
  readonly hash: number;
  /** The latest revision, or 0 if there is none. */
  readonly revision: number;
  /** Number of keys at that revision. */
  readonly totalKey: number;
  readonly totalSize: number;
  /** The storage schema version; empty before 3.6. */
  readonly version: string;
}

const KEY_BUCKET = 'key';
/** 8 bytes, `_`, 8 bytes. A tombstone has an additional `t`. */
const REVISION_BYTES = 17;

/** @throws Error listing the file's integrity problems */
export async function snapshotStatus(tool: Tool, path: string): Promise<SnapshotStatus> {
  await requireFile(tool, path);
  return withDecompressed(path, (file) => statusOf(tool, file));
}

async function statusOf(tool: Tool, path: string): Promise<SnapshotStatus> {
  const content = await checkedContent(tool, path);
  const backend = await ReadOnlyBackend.peek(tool.world, path);
  try {
    const version = backend.get('meta', utf8FromText('storageVersion'));
    return {
      ...content,
      totalSize: backend.sizeBytes,
      version: version === undefined ? '' : (textFromUtf8(version) ?? ''),
    };
  } finally {
    await backend.close();
  }
}

async function checkedContent(
  { world }: Tool,
  path: string,
): Promise<Pick<SnapshotStatus, 'hash' | 'revision' | 'totalKey'>> {
  const crc = new Crc32cStream();
  const run = new RecordRun(crc);
  const fields = new IndexedFields();
  const keys = new LargeSet<string>();
  let revision = 0;
  const problems = await checkFile(world, path, (name) => {
    crc.add(bytesFromLatin1(name));
    return (page, start, valueStart, end, pageCrc, isLast) => {
      run.extend(start, end);
      if (pageCrc === undefined || isLast === true) run.end(page, pageCrc);
      if (name !== KEY_BUCKET) return true;
      if (valueStart - start < REVISION_BYTES)
        throw new Error(`bucket ${name} contains a key that is not a valid revision`);
      revision = mainAt(page, start, valueStart);
      fields.read(page, valueStart, end);
      const changed = latin1FromRange(page, fields.keyStart, fields.keyEnd);
      if (valueStart - start === REVISION_BYTES) keys.add(changed);
      else keys.delete(changed);
      return true;
    };
  });
  if (problems.length > 0) {
    throw new Error(
      `snapshot file integrity check failed. ${problems.length} errors found.\n${problems.join('\n')}`,
    );
  }
  return { hash: crc.value, revision, totalKey: keys.size };
}
