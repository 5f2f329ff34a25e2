// The process of the backup static pod. It does what a CronJob and a Deployment do for the kit,
// without the API server: it runs `binnacle backup run` on a schedule, and keeps `binnacle archive`
// running.
import { spawn } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { messageOf } from '../../../foundation/base/index.ts';
import { REPLACED } from '../../../foundation/client/archive-summary.ts';
import type { Client, Member } from '../../../foundation/client/index.ts';
import { nodeBackup, readNodeRecord } from '../../../operations/kubeadm/index.ts';
import { openClient, type ClusterAccess } from '../../../operations/cluster-access/index.ts';
import { loadCatalog } from '../../../operations/backup/catalog.ts';
import { openDestination } from '../../../operations/backup/destinations/open-destination.ts';
import { isOwnedBy } from '../../../operations/backup/owner.ts';
import { isAhead, statusAfter, statusFile } from '../../../operations/backup/index.ts';
import type { Schedule } from '../../../operations/kubernetes/schedule.ts';
import { ArchiverDuty, type NodeView } from './archiver-duty.ts';
import { BackupDuty } from './backup-duty.ts';
import type { KubeadmMember } from '../../../operations/kubeadm/member.ts';
import { markDestination } from '../../../operations/kubeadm/mount.ts';
import { recordMembers, shareStatus, writeRecord } from './share.ts';

const POLL_MS = 1_000;
const CALL_TIMEOUT_MS = 3_000;
/** An archiver reports every five seconds. */
const SILENCE_MS = 12_000;
const RESTART_MS = 5_000;
/** While this node's status shows a problem, which another node may have solved. */
const REFRESH_MS = 15_000;
/**
 * Like the deadline of the kit's Jobs, so that a backup that hangs does not block all later ones.
 */
const BACKUP_TIMEOUT_MS = 6 * 3_600_000;

export interface AgentOptions {
  /** Its first endpoint is this node's member. */
  readonly access: ClusterAccess;
  readonly member: KubeadmMember;
  readonly destination: string;
  readonly schedule: Schedule;
  readonly verifies: boolean;
  readonly statusFile: string;
  /** Arguments of `binnacle`. */
  readonly backupCommand: readonly string[];
  /** Undefined without continuous archiving. */
  readonly archiveCommand: readonly string[] | undefined;
  readonly note: (line: string) => void;
  /** Aborting it stops both commands, and the archiver uploads the remaining log. */
  readonly signal: AbortSignal;
}

interface Seen extends NodeView {
  readonly memberId: bigint;
  readonly members: readonly Member[];
  readonly revision: number;
}

export async function runAgent(options: AgentOptions): Promise<void> {
  const { access, schedule, backupCommand, note, signal } = options;
  await protectDestination(options).catch((error: unknown) => note(messageOf(error)));
  const client = openClient(access);
  let revision = Infinity;
  const archiver = new SupervisedArchiver(options);
  const archiving = new ArchiverDuty();
  const backups = new BackupDuty({
    schedule,
    nowMs: Date.now,
    findNewestMs: () => findNewestMs(options, revision),
    takeBackup: () => {
      note('taking a scheduled backup');
      const deadline = AbortSignal.timeout(BACKUP_TIMEOUT_MS);
      return runCommand(backupCommand, AbortSignal.any([signal, deadline]));
    },
  });
  let backup: Promise<void> | undefined;
  let state = '';
  const refreshing = refreshStatus(options, () => revision);
  while (!signal.aborted) {
    const seen = await observe(client).catch(messageOf);
    const view = typeof seen === 'string' ? undefined : seen;
    revision = view?.revision ?? revision;
    const text = stateText(seen) + (await share(options, view));
    if (text !== state) note((state = text));
    archiver.setWanted(archiving.isOnDuty(view, performance.now()));
    if (view !== undefined) backup ??= backups.step(view.rank).finally(() => (backup = undefined));
    await sleep(POLL_MS, undefined, { signal }).catch(() => {});
  }
  await Promise.all([archiver.stop(), backup, refreshing]);
  client.close();
}

async function protectDestination(options: AgentOptions): Promise<void> {
  const node = nodeBackup();
  const { destination, backups = 0 } = (await statusFile(options.statusFile).read()) ?? {};
  if (node) await markDestination(node, destination === node.destination && backups > 0);
}

/** Returns the failure as a suffix for the log, or ''. */
async function share({ member, statusFile }: AgentOptions, seen: Seen | undefined) {
  try {
    if (seen !== undefined) await recordMembers(member.files, seen.members, seen.memberId);
    await shareStatus(member.files, statusFile);
    return '';
  } catch (error) {
    return `, and is not protected against the loss of its data: ${messageOf(error)}. Generate this pod again with \`binnacle static-pods\``;
  }
}

async function refreshStatus(options: AgentOptions, revision: () => number): Promise<void> {
  const { signal, member, verifies } = options;
  while (!signal.aborted) {
    const { lastError, replaces, lastVerified } =
      (await statusFile(options.statusFile).read()) ?? {};
    const isOutdated = lastVerified ? lastVerified.revision > revision() : verifies;
    if (lastError || replaces || isOutdated || readNodeRecord(member.files) === undefined)
      await findNewestMs(options, revision());
    await sleep(REFRESH_MS, undefined, { signal }).catch(() => {});
  }
}

function stateText(seen: NodeView | string): string {
  if (typeof seen === 'string') return `waiting for this node's member: ${seen}`;
  return `this node's member is ${seen.rank === 0 ? 'the leader' : 'a follower'}`;
}

/** @throws Error if the member is unreachable or has no leader */
async function observe(client: Client): Promise<Seen> {
  const [endpoint = ''] = client.endpoints;
  const call = { endpoint, timeoutMs: CALL_TIMEOUT_MS };
  const { header, leader, raftTerm: term } = await client.maintenance.status(endpoint, call);
  if (leader === 0n) throw new Error('it has no leader');
  const { members } = await client.cluster.list({ ...call, serializable: true });
  const seen = { term, members, memberId: header.memberId, revision: header.revision };
  if (leader === header.memberId) return { ...seen, rank: 0, isArchiving: false };
  const rank = 1 + members.filter(({ id }) => id !== leader && id < header.memberId).length;
  // Only the leader's status is current.
  const leaderUrl = members.find(({ id }) => id === leader)?.clientUrls[0] ?? endpoint;
  const status = await client.archive
    .status({ ...call, endpoint: leaderUrl })
    .catch(() => undefined);
  const isWorking =
    status !== undefined && (status.error === '' || status.error.startsWith(REPLACED));
  return { ...seen, rank, isArchiving: isWorking && status.sinceReportMs < SILENCE_MS };
}

/** Also updates this node's status file, because another node may have taken the backup. */
async function findNewestMs(options: AgentOptions, revision: number): Promise<number | undefined> {
  const { access, member, verifies, note } = options;
  try {
    const destination = await openDestination(options.destination);
    const catalog = await loadCatalog(destination).finally(() => destination.close());
    const now = new Date();
    const backups = catalog.backups.filter((one) => isOwnedBy(one, access) && !isAhead(one, now));
    // Backups show an earlier cluster even if this node's member has never responded.
    if (backups.length > 0 && revision === Infinity && readNodeRecord(member.files) === undefined) {
      const peerUrls = member.flags.get('initial-advertise-peer-urls')?.split(',') ?? [];
      await writeRecord(member.files, { peerUrls });
    }
    const newest = backups.find(
      ({ reason, verified, failed }) =>
        reason === 'scheduled' && (verifies ? verified !== null : failed === null),
    );
    if (newest === undefined) return undefined;
    const status = statusFile(options.statusFile);
    const before = await status.read();
    if (newest.savedAt > (before?.lastRunAt ?? '') || before?.replaces !== backups[0]?.replaces)
      await status.write(statusAfter(before, { backups, destination: options.destination }, now));
    else if (before?.lastError) return undefined;
    // A backup from a later revision is that of a cluster which this one has replaced.
    return newest.content.revision > revision ? undefined : Date.parse(newest.savedAt);
  } catch (error) {
    note(`cannot list the backups: ${messageOf(error)}`);
    return undefined;
  }
}

class SupervisedArchiver {
  private readonly options: AgentOptions;
  private running: { readonly stop: AbortController; readonly exited: Promise<void> } | undefined;
  private notBeforeMs = 0;

  constructor(options: AgentOptions) {
    this.options = options;
  }

  setWanted(isWanted: boolean): void {
    const { archiveCommand, note } = this.options;
    if (!isWanted) return this.running?.stop.abort();
    if (archiveCommand === undefined || this.running || performance.now() < this.notBeforeMs)
      return;
    note('starting the archiver');
    const stop = new AbortController();
    const exited = runCommand(archiveCommand, stop.signal).then(() => {
      this.running = undefined;
      this.notBeforeMs = performance.now() + RESTART_MS;
      note('the archiver has exited');
    });
    this.running = { stop, exited };
  }

  async stop(): Promise<void> {
    this.setWanted(false);
    await this.running?.exited;
  }
}

/** Runs this program with other arguments. Resolves with whether it succeeded. */
function runCommand(args: readonly string[], signal: AbortSignal): Promise<boolean> {
  if (signal.aborted) return Promise.resolve(false);
  const child = spawn(process.execPath, [...process.execArgv, process.argv[1] ?? '', ...args], {
    stdio: ['ignore', 'inherit', 'inherit'],
  });
  const stop = (): void => void child.kill('SIGTERM');
  signal.addEventListener('abort', stop);
  return new Promise<boolean>((resolve) => {
    child.once('error', () => resolve(false)).once('exit', (code) => resolve(code === 0));
  }).finally(() => signal.removeEventListener('abort', stop));
}
