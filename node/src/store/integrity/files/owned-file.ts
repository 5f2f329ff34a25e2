// A small text file in the data directory, whose first line names the member that wrote it. Another
// member that later uses the directory must not take the file for its own.
import { dirname } from 'node:path';
import {
  formatId,
  textFromUtf8,
  utf8FromText,
  type ClusterId,
  type Disk,
  type MemberId,
} from '../../../foundation/base/index.ts';
import { readSmallFile, writeSmallFile } from '../history/small-file.ts';

export interface Owner {
  readonly clusterId: ClusterId;
  readonly localId: MemberId;
}

export class OwnedFile {
  readonly path: string;
  private readonly disk: Disk;
  private readonly header: string;

  constructor(disk: Disk, path: string, { clusterId, localId }: Owner) {
    this.disk = disk;
    this.path = path;
    this.header = `member ${formatId(localId)} of cluster ${formatId(clusterId)}`;
  }

  /**
   * Undefined if there is no file, or if it is another member's.
   * @throws Error if the first line is damaged
   */
  async read(): Promise<string[] | undefined> {
    const [header, ...lines] = await linesOf(this.disk, this.path);
    if (header === undefined) return undefined;
    if (ownerIn(header) === undefined) throw new Error('invalid header');
    return header === this.header ? lines : undefined;
  }

  /** Atomic, and durable on return. */
  write(lines: readonly string[]): Promise<void> {
    const text = `${[this.header, ...lines].join('\n')}\n`;
    return writeSmallFile(this.disk, this.path, utf8FromText(text));
  }
}

/** Undefined if there is no file, or if its first line is damaged. */
export async function ownerOf(disk: Disk, path: string): Promise<Owner | undefined> {
  const [header = ''] = await linesOf(disk, path);
  return ownerIn(header);
}

/** Durable on return. */
export async function removeFile(disk: Disk, path: string): Promise<void> {
  if (!(await disk.exists(path))) return;
  await disk.remove(path);
  await disk.syncDirectory(dirname(path));
}

async function linesOf(disk: Disk, path: string): Promise<string[]> {
  const bytes = await readSmallFile(disk, path);
  return bytes === undefined ? [] : (textFromUtf8(bytes) ?? '').split('\n');
}

function ownerIn(header: string): Owner | undefined {
  const [, localId, clusterId] = /^member ([\da-f]+) of cluster ([\da-f]+)$/.exec(header) ?? [];
  if (localId === undefined) return undefined;
  return { localId: BigInt(`0x${localId}`), clusterId: BigInt(`0x${clusterId}`) };
}
