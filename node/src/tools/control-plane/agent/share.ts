// What the backup pod records for this node's member.
import { mkdir, readFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import type { Member } from '../../../foundation/client/index.ts';
import {
  readNodeRecord,
  type NodeFiles,
  type NodeRecord,
} from '../../../operations/kubeadm/index.ts';
import { RealDisk } from '../../../foundation/platform/real-disk.ts';
import { writeAtomically } from '../../../store/member-data/index.ts';

export async function recordMembers(files: NodeFiles, members: readonly Member[], ownId: bigint) {
  const known = readNodeRecord(files)?.peers ?? [];
  const peers = members
    .filter(({ id }) => id !== ownId)
    .map(({ name, peerUrls, clientUrls }) => {
      // A member that was restored or added again has no client URLs until it starts.
      const before = known.find((one) => one.peerUrls[0] === peerUrls[0]);
      if (clientUrls.length === 0 && before !== undefined) return before;
      return { name: name || peerUrls.join(), peerUrls, clientUrls };
    });
  const peerUrls = members.find(({ id }) => id === ownId)?.peerUrls ?? [];
  await writeRecord(files, { peerUrls, peers });
}

export const writeRecord = (files: NodeFiles, record: NodeRecord): Promise<void> =>
  update(files.record, `${JSON.stringify(record, undefined, 2)}\n`);

export async function shareStatus(files: NodeFiles, statusFile: string): Promise<void> {
  await update(files.backupStatus, await textOf(statusFile));
}

const textOf = (path: string): Promise<string> => readFile(path, 'utf8').catch(() => '');

async function update(path: string, text: string): Promise<void> {
  if ((await textOf(path)) === text) return;
  await mkdir(dirname(path), { recursive: true, mode: 0o700 });
  await writeAtomically(new RealDisk(), path, text);
}
