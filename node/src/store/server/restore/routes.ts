// Peer port endpoints for in-place restores and for commands that survey the cluster. With TLS,
// callers need a peer certificate.
import { formatId, isDiskFull, messageOf, NO_MEMBER } from '../../../foundation/base/index.ts';
import type { Bootstrapped } from '../member/member-deps.ts';
import { ConfigError } from '../../server-flags/index.ts';
import type { Member } from '../member/member.ts';
import {
  endpoint,
  jsonLine,
  withFailure,
  type Endpoint,
  type EndpointRequest,
  type EndpointResponse,
} from '../../peer/index.ts';
import { Accounts } from '../../../foundation/wire/gen/archive.ts';
import { encode } from '../../../foundation/wire/index.ts';
import { PEER_ROUTES } from '../../../foundation/wire/peer-routes.ts';
import {
  SnapshotError,
  commitStaged,
  dropStaged,
  readGeneration,
  stageRestore,
  stagedRestore,
} from '../../member-data/index.ts';
import { WriteHold } from './write-hold.ts';

/** The header that identifies the restore. */
const HOLDER = 'x-binnacle-holder';
const WRITES_RESUMED = 'this member has resumed writes since the safety backup started';
/** An upload that sends nothing for this long is aborted. */
const STALL_TIMEOUT_MS = 60_000;
/** Clients give up after this long. The restore must renew its hold within this time. */
const MAX_HOLD_MS = 60_000;
/** With a quorum, in-flight proposals are applied within milliseconds. */
const DRAIN_TIMEOUT_MS = 5_000;
/** Gives the commit response time to be sent before the process is replaced. */
const RESTART_DELAY_MS = 20;

export interface RestoreDeps {
  readonly member: Member;
  readonly boot: Bootstrapped;
  /** Restarts the member on the staged data. Undefined if the process cannot restart itself. */
  readonly restart: (() => void) | undefined;
}

class HttpError extends Error {
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}

export function restoreEndpoints(deps: RestoreDeps): Endpoint[] {
  const staging = { busy: false };
  const { member } = deps;
  const hold = new WriteHold({
    clock: member.world.clock,
    logger: member.logger,
    writes: member.proposer,
    dropStaged: () => dropStaged(member.world.disk, member.config.dataDir),
  });
  const failure = (error: unknown): EndpointResponse => {
    member.logger.warn('rejected a restore request', { error: String(error) });
    // The rest of an upload can be gigabytes.
    return { ...jsonLine(statusOf(error), { error: errorMessage(error) }), abandonsRequest: true };
  };
  return withFailure(failure, [
    endpoint(PEER_ROUTES.survey, async () => jsonLine(200, await survey(deps))),
    endpoint(PEER_ROUTES.accounts, (request) => {
      requireSameCluster(member, request);
      const encoded = encode(Accounts, member.state.auth.records.accounts);
      return jsonLine(200, encoded.toBase64());
    }),
    endpoint(PEER_ROUTES.restore, async (request) =>
      jsonLine(200, await serveRestore({ ...deps, hold }, request, staging)),
    ),
  ]);
}

/** Reports this member's identity and progress from local state, without contacting peers. */
async function survey({ member, boot }: RestoreDeps): Promise<unknown> {
  const { commitIndex, appliedIndex } = member.raft();
  const { membership, store, config } = member;
  const { auth } = member.state;
  const staged = await stagedRestore(member.world.disk, config.dataDir);
  return {
    memberId: formatId(member.localId),
    clusterId: formatId(membership.clusterId),
    name: config.name,
    term: member.replica.status.term,
    // Raft compares logs by these two values.
    lastTerm: boot.log.last.term,
    lastIndex: boot.log.lastIndex,
    commitIndex,
    appliedIndex,
    revision: store.revision,
    auth: { revision: auth.revision, isEnabled: auth.isEnabled },
    sizeBytes: member.stored().sizeBytes,
    hasLeader: member.leader !== NO_MEMBER,
    hasLostState: member.replica.diskCheck.loss !== undefined,
    members: membership.list().map(({ id, name, isLearner }) => ({
      id: formatId(id),
      name,
      isLearner,
    })),
    isLearner: membership.isLocalLearner,
    generation: await readGeneration(member.world.disk, config.dataDir),
    staged: staged?.generation ?? null,
  };
}

function requireSameCluster({ membership }: Member, request: EndpointRequest): void {
  if (request.header('x-etcd-cluster-id') !== formatId(membership.clusterId))
    throw new HttpError(412, 'cluster ID mismatch: this restore is meant for another cluster');
}

interface Serving extends RestoreDeps {
  readonly hold: WriteHold;
}

async function serveRestore(
  deps: Serving,
  request: EndpointRequest,
  staging: { busy: boolean },
): Promise<unknown> {
  const match = /^(?<generation>\d{1,15})(?<step>\/commit|\/hold)?$/.exec(
    `${request.path}${request.search}`.slice(PEER_ROUTES.restore.path.length),
  );
  if (match?.groups === undefined)
    throw new HttpError(404, 'expected a path of the form /binnacle/restore/GENERATION');
  const generation = Number(match.groups['generation']);
  const step = match.groups['step'];
  const { member } = deps;
  requireSameCluster(member, request);
  const successor = member.state.stepDown.current?.successor;
  if (successor !== undefined && request.method !== 'DELETE')
    throw new HttpError(
      409,
      `the cluster has stepped down for ${successor}, and a restore would make both serve. Restore that cluster, or first undo the step-down (docs/tasks/standby.md)`,
    );
  if (step === '/hold') return holdWrites(deps, request);
  if (step === '/commit') {
    if (request.method === 'POST') return commit(deps, generation, request);
    throw new HttpError(405, 'method not allowed; use POST');
  }
  if (request.method === 'DELETE') {
    await dropStaged(member.world.disk, member.config.dataDir);
    return {};
  }
  if (request.method !== 'PUT') throw new HttpError(405, 'method not allowed; use PUT or DELETE');
  if (staging.busy) throw new HttpError(409, 'another restore is being staged on this member');
  staging.busy = true;
  try {
    return await stage(deps, request, generation);
  } finally {
    staging.busy = false;
  }
}

async function stage(
  { member }: RestoreDeps,
  request: EndpointRequest,
  generation: number,
): Promise<unknown> {
  const { config, world, logger } = member;
  const header = (name: string): string => request.header(name) ?? '';
  if (config.walDir !== '') {
    throw new HttpError(
      409,
      'a member that uses --wal-dir cannot be restored in place; restore it offline with binnacle util snapshot restore',
    );
  }
  const current = await readGeneration(member.world.disk, config.dataDir);
  if (generation <= current) {
    throw new HttpError(409, `generation ${generation} is not newer than ${current}`);
  }
  const revisionBump = Number(header('x-binnacle-revision-bump'));
  if (!Number.isSafeInteger(revisionBump) || revisionBump < 0) {
    throw new HttpError(400, 'x-binnacle-revision-bump must be a non-negative integer');
  }
  logger.info('staging a restore', { generation, members: header('x-binnacle-members') });
  const staged = await stageRestore({ world, logger }, config.dataDir, bodyOf(request, member), {
    generation,
    name: config.name,
    members: header('x-binnacle-members'),
    token: header('x-binnacle-token'),
    revisionBump,
    sha256: header('x-binnacle-sha256'),
    bytes: Number(header('content-length')),
  });
  logger.info('staged a restore', { ...staged });
  return staged;
}

/** POST suspends writes, PUT renews the hold, and DELETE resumes writes. */
async function holdWrites({ member, hold }: Serving, request: EndpointRequest): Promise<unknown> {
  const { method } = request;
  const holder = request.header(HOLDER) ?? '';
  const forMs = Number(request.header('x-binnacle-hold-ms') ?? 0);
  if (holder === '') throw new HttpError(400, `${HOLDER} is missing`);
  if (method === 'DELETE') {
    await hold.end(holder);
    return {};
  }
  if (!(forMs > 0 && forMs <= MAX_HOLD_MS))
    throw new HttpError(400, `x-binnacle-hold-ms must be between 1 and ${MAX_HOLD_MS}`);
  if (method === 'PUT') {
    if (!hold.renew(holder, forMs)) throw new HttpError(409, WRITES_RESUMED);
    return {};
  }
  if (method !== 'POST') throw new HttpError(405, 'method not allowed; use POST, PUT or DELETE');
  if (!hold.begin(holder, forMs))
    throw new HttpError(409, 'another restore has already suspended writes on this member');
  const isSettled = await member.proposer.suspend(DRAIN_TIMEOUT_MS);
  return { isSettled, leads: member.isLeader, appliedIndex: member.raft().appliedIndex };
}

async function commit(
  { member, restart, hold }: Serving,
  generation: number,
  request: EndpointRequest,
): Promise<unknown> {
  const { logger, world, config } = member;
  const clusterId = request.header('x-binnacle-restored-id') ?? '';
  const holder = request.header(HOLDER);
  if (restart === undefined) throw new HttpError(501, 'this process cannot restart itself');
  const commitHere = () => commitStaged(member.world.disk, config.dataDir, generation, clusterId);
  if (typeof holder === 'string' && !hold.isHeldBy(holder))
    throw new HttpError(409, WRITES_RESUMED);
  const isCommitted = await (typeof holder === 'string'
    ? hold.decide(holder, commitHere)
    : commitHere());
  if (!isCommitted) {
    throw new HttpError(
      409,
      `generation ${generation} of cluster ${clusterId} is not staged on this member; another restore may have replaced it`,
    );
  }
  logger.warn('restore committed; restarting with the restored data', {
    generation,
  });
  member.proposer.rejectSuspended();
  world.clock.after(RESTART_DELAY_MS, restart);
  return { generation };
}

async function* bodyOf(
  request: EndpointRequest,
  { world }: Member,
): AsyncGenerator<Uint8Array, void, undefined> {
  let timer = world.clock.after(STALL_TIMEOUT_MS, () => request.abort());
  try {
    for await (const piece of request.chunks()) {
      timer.cancel();
      yield piece;
      timer = world.clock.after(STALL_TIMEOUT_MS, () => request.abort());
    }
  } finally {
    timer.cancel();
  }
}

function statusOf(error: unknown): number {
  if (error instanceof HttpError) return error.status;
  if (error instanceof SnapshotError || error instanceof ConfigError) return 400;
  return isDiskFull(error) ? 507 : 500;
}

function errorMessage(error: unknown): string {
  if (isDiskFull(error)) {
    return 'the disk is full: an in-place restore needs space for both the restored and the current data. Expand the volume or free some space';
  }
  return messageOf(error);
}
