// Recovers the member of a kubeadm node from the best source: a quorum, else the last member with
// data, else the backups. kubeadm/startup.ts is the member's side.
import { existsSync } from 'node:fs';
import { mkdtemp, rename, rm, writeFile } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { soleMember, type KubeadmMember } from '../../operations/kubeadm/member.ts';
import { BackupError } from '../../operations/backup/errors.ts';
import { isEtcdError, messageOf } from '../../foundation/base/index.ts';
import { Client, type Login, type Member } from '../../foundation/client/index.ts';
import { readNodeRecord, type RecordedMember } from '../../operations/kubeadm/index.ts';
import type { StateReport } from '../../foundation/wire/member-states.ts';
import { parseInitialCluster } from '../../store/server-flags/index.ts';

/** The kubelet restarts a member that is not ready, with a back-off of up to five minutes. */
const WAIT_MS = 10 * 60_000;
const POLL_MS = 500;
const CALL = { timeoutMs: 8_000 };
const LOGIN_ERRORS = ['UserEmpty', 'AuthFailed', 'PermissionDenied', 'UserNotFound'] as const;

export interface NodeRecovery {
  readonly member: KubeadmMember;
  readonly login: Login;
  readonly isForced: boolean;
  /** The operator has selected a backup, which a rejoin would ignore. */
  readonly requiresRestore: boolean;
  /** Undefined for etcd. Rejects if the member is unreachable. */
  readonly statesOf: (clientUrl: string) => Promise<StateReport | undefined>;
  readonly restoreInto: (dataDir: string) => Promise<void>;
  readonly note: (line: string) => void;
}

interface Node extends RecordedMember {
  readonly data: 'lost' | 'present' | 'unknown';
}

const rejection = (message: string) => new BackupError('Refused', message);
const namesOf = (nodes: readonly Node[]): string => nodes.map(({ name }) => name).join(', ');
const isOn = (member: Member, { peerUrls }: Node): boolean =>
  member.peerUrls.some((url) => peerUrls.includes(url));

/**
 * Resolves with a summary once the member is a voter in a cluster that has a quorum.
 * @throws BackupError
 */
export async function recoverNode(recovery: NodeRecovery): Promise<string> {
  const { member, login } = recovery;
  const record = readNodeRecord(member.files);
  if (record === undefined)
    throw rejection(
      `${member.files.record} does not exist, so this node's cluster is unknown. Install the backup pod that \`binnacle static-pods\` generates, or use \`binnacle restore\``,
    );
  const own = await ownNode(recovery);
  const peers = await Promise.all((record.peers ?? []).map((peer) => survey(recovery, peer)));
  const holders = [own, ...peers].filter(({ data }) => data === 'present');
  if (holders.length > 0 && recovery.requiresRestore)
    throw rejection(
      `not restoring a backup, because there is still data on ${namesOf(holders)}. Run \`binnacle recover-node\` without selecting one, and then \`binnacle restore --in-place\``,
    );
  const connect = (nodes: readonly Node[]) =>
    new Client({ ...login, tls: member.client, endpoints: nodes.flatMap((one) => one.clientUrls) });
  const client = connect(holders.length > 0 ? holders : [own]);
  try {
    if (holders.length === 0) await restore(recovery, own, record.peers && peers);
    else if (await client.cluster.list(CALL).catch(unlessDenied))
      await rejoin(recovery, client, own, peers);
    else await continueAlone(recovery, own, peers);
  } finally {
    client.close();
  }
  await until(recovery, 'the member to serve', async () => {
    const report = await recovery.statesOf(member.endpoint);
    return (report?.states.length ?? 0) === 0;
  });
  const lost = peers.filter(({ data }) => data === 'lost');
  const next = lost.length > 0 ? ` Next, run \`binnacle recover-node\` on ${namesOf(lost)}.` : '';
  return `${own.name} has its data and is serving.${next}`;
}

function ownNode(recovery: NodeRecovery): Promise<Node> {
  const { member } = recovery;
  const [[name, peerUrls] = ['', []]] = parseInitialCluster(soleMember(member));
  return until(recovery, "the kubelet to start this node's member", async () => {
    const own = await survey(recovery, { name, peerUrls, clientUrls: [member.endpoint] });
    return own.data !== 'unknown' && own;
  });
}

async function survey({ statesOf }: NodeRecovery, member: RecordedMember): Promise<Node> {
  const data = await Promise.any(member.clientUrls.map(statesOf)).then(
    (report): Node['data'] => (report?.states[0]?.code === 'data-lost' ? 'lost' : 'present'),
    () => 'unknown' as const,
  );
  return { ...member, data };
}

/** A member that has forgotten its votes and its log must return under a new ID. */
async function rejoin(recovery: NodeRecovery, { cluster }: Client, own: Node, peers: Node[]) {
  const { members: before } = await cluster.list(CALL);
  // The cluster accepts no new member while another is down, so all that have lost their data are
  // removed.
  const lost = own.data === 'lost' ? [own, ...peers.filter(({ data }) => data === 'lost')] : [];
  const former = before.filter((one) => one.name !== '' && lost.some((node) => isOn(one, node)));
  await until(recovery, `${own.name} to be a voting member`, async () => {
    const { members } = await cluster.list(CALL);
    const stale = former.find(({ id }) => members.some((one) => one.id === id));
    const self = members.find((one) => isOn(one, own));
    if (stale !== undefined) await cluster.remove(stale.id, CALL);
    else if (self?.isLearner === false) return true;
    else if (self !== undefined) await cluster.promote(self.id, CALL);
    else if (own.data === 'lost') await cluster.addLearner(own.peerUrls, CALL);
    else throw rejection(`${own.name} has data, but is not a member of its peers' cluster`);
    return false;
  });
}

async function continueAlone(recovery: NodeRecovery, own: Node, peers: readonly Node[]) {
  const holders = [own, ...peers].filter(({ data }) => data === 'present');
  const problem = `the cluster has no quorum, but there is still data on ${namesOf(holders)}. Start any other member that has its data`;
  if (holders.length > 1)
    throw rejection(
      `${problem}. If there is none, keep the one with the highest revision: stop the others and rename their data, and run \`binnacle recover-node --force\` on it`,
    );
  if (own.data === 'lost' || !recovery.isForced)
    throw rejection(
      `${problem}. If there is none, run \`binnacle recover-node --force\` on ${namesOf(holders)}; writes that did not reach it are lost`,
    );
  const request = recovery.member.files.forceNewCluster;
  await writeFile(request, '');
  try {
    await until(recovery, 'the member to restart alone', async () => !existsSync(request));
  } finally {
    await rm(request, { force: true });
  }
}

async function restore(recovery: NodeRecovery, own: Node, peers: readonly Node[] | undefined) {
  const unknown = peers ? namesOf(peers.filter(({ data }) => data === 'unknown')) : 'other nodes';
  if (unknown !== '' && !recovery.isForced)
    throw rejection(
      `not restoring a backup: cannot check whether the cluster still exists on ${unknown}. Start the members there, or wait until the kubelet has, and try again. If they are permanently lost, add --force`,
    );
  // Two nodes that restored at the same time would each start a cluster.
  const lost = peers?.filter(({ data }) => data === 'lost') ?? [];
  const [first] = [own, ...lost].map(({ name }) => name).sort();
  if (first !== own.name)
    throw rejection(
      `no member has data, and only one node may restore it. Run \`binnacle recover-node\` on ${first} first, and then here again`,
    );
  const { restored } = recovery.member.files;
  const partial = await mkdtemp(`${restored}-`);
  try {
    await recovery.restoreInto(partial);
    await rename(partial, restored);
  } finally {
    await rm(partial, { recursive: true, force: true });
  }
}

function unlessDenied(error: unknown): false {
  if (!LOGIN_ERRORS.some((code) => isEtcdError(error, code))) return false;
  throw rejection(`the cluster denied the request (${messageOf(error)}). Add --user root`);
}

async function until<T>(
  { note }: NodeRecovery,
  what: string,
  attempt: () => Promise<T | false>,
): Promise<T> {
  const deadlineMs = performance.now() + WAIT_MS;
  const noted = new Set<string>();
  while (performance.now() < deadlineMs) {
    let line = `waiting for ${what}`;
    try {
      const result = await attempt();
      if (result !== false) return result;
    } catch (error) {
      if (error instanceof BackupError) throw error;
      unlessDenied(error);
      line += ` (${messageOf(error)})`;
    }
    if (!noted.has(line)) note(line);
    noted.add(line);
    await sleep(POLL_MS);
  }
  throw new BackupError(
    'Source',
    `timed out waiting for ${what}. Check the log of the etcd container, and run the command again`,
  );
}
