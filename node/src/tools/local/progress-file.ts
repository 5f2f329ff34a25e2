// Records how far the cluster has come, outside the members' data directories. If older copies of
// all of them are put back, the next start finds out from this record (older-data.ts).
import { dirname } from 'node:path';
import { z } from 'zod';
import { messageOf } from '../../foundation/base/index.ts';
import { localCluster } from '../../operations/cluster-access/local-cluster.ts';
import { commandLineFor } from '../../foundation/platform/called-as.ts';
import { parseJsonRecord } from '../../foundation/platform/json-record.ts';
import { PeerPort } from '../../operations/recovery/peer-port.ts';
import type { RecordedProgress } from '../../operations/recovery/quorum/older-data.ts';
import { Problem } from '../terminal/problem.ts';
import { Accounts } from '../../foundation/wire/gen/archive.ts';
import { decode, encode } from '../../foundation/wire/index.ts';
import { PRIVATE_MODE, readIfThere, writeAtomically } from './files.ts';
import type { MemberView } from './observer.ts';
import type { Paths } from './paths.ts';
import type { ClusterState } from './state.ts';

const recordSchema = z.object({
  /** That of state.json. A cluster that is created in the same directory has another. */
  token: z.string(),
  clusterId: z.string(),
  index: z.int(),
  revision: z.int(),
  accounts: z.base64().optional(),
});

/** @throws Problem */
export function readProgress(paths: Paths, { token }: ClusterState): RecordedProgress | undefined {
  const text = readIfThere(paths.progressFile);
  if (text === undefined) return undefined;
  try {
    const { accounts, ...record } = parseJsonRecord(recordSchema, text);
    if (record.token !== token) return undefined;
    const encoded = accounts === undefined ? undefined : Buffer.from(accounts, 'base64');
    return { ...record, accounts: encoded && decode(Accounts, encoded) };
  } catch (error) {
    throw new Problem(
      `${paths.progressFile} is corrupt (${messageOf(error)}), so it is unknown whether the members' data is current. If it is, delete the file and run \`${commandLineFor('up')}\` again.`,
    );
  }
}

export class ProgressRecorder {
  private readonly paths: Paths;
  private last: RecordedProgress | undefined;
  private recording: Promise<void> | undefined;

  constructor(paths: Paths) {
    this.paths = paths;
  }

  /** After a failure, the next call tries again. */
  record(state: ClusterState, views: readonly MemberView[]): void {
    const leader = views.find(({ role }) => role === 'leader');
    if (leader?.status === undefined || leader.status.raftAppliedIndex === this.last?.index) return;
    this.recording ??= this.write(state, leader)
      .catch(() => undefined)
      .finally(() => (this.recording = undefined));
  }

  /** A record that was under way may have missed the last change. */
  async flush(state: ClusterState, views: readonly MemberView[]): Promise<void> {
    await this.recording;
    this.record(state, views);
    await this.recording;
  }

  private async write({ token }: ClusterState, { name, peerUrl }: MemberView): Promise<void> {
    const { paths, last } = this;
    const access = await localCluster(dirname(paths.root));
    // .binnacle was deleted.
    if (access === undefined) return;
    const port = new PeerPort(peerUrl, name, access);
    const { clusterId, appliedIndex: index, revision, auth } = await port.survey();
    if (auth === undefined) return;
    const known = last?.clusterId === clusterId ? last.accounts : undefined;
    const isKnown = known?.revision === auth.revision && known.isEnabled === auth.isEnabled;
    const isUnused = auth.revision <= 1 && !auth.isEnabled;
    const accounts = isKnown || isUnused ? known : await port.accounts(clusterId);
    const encoded = accounts && Buffer.from(encode(Accounts, accounts)).toString('base64');
    const record = { token, clusterId, index, revision, accounts: encoded };
    writeAtomically(paths.progressFile, `${JSON.stringify(record)}\n`, PRIVATE_MODE);
    this.last = { clusterId, index, revision, accounts };
  }
}
