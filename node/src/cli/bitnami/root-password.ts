// Enables authentication in a new cluster, before the member opens its client ports.
//
// A marker file is written before the member's first log file, and removed once the outcome is
// committed. An interrupted first start therefore continues, and data from any other source is
// never taken for new. Every member runs the same steps, so any majority completes them.
import { closeSync, existsSync, fsyncSync, mkdirSync, openSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../../auth/index.ts';
import { messageOf, pause } from '../../base/index.ts';
import { Passwords, realWorld } from '../../platform/index.ts';
import { ConfigError, dataPaths, type Member, type ServerConfig } from '../../server/index.ts';
import { Wal } from '../../storage/index.ts';
import type { InternalRaftRequest } from '../../wire/gen/raft-internal.ts';
import { AuthUserAddRequest } from '../../wire/gen/rpc.ts';

const RETRY_MS = 200;
/** Of the keys, and of the users and roles, in a cluster that nobody has used. */
const FIRST_REVISION = 1;

export const pendingMarker = (dataDir: string): string => join(dataDir, 'root-password-pending');

/** Call before the member starts. An empty password cancels an interrupted setup. */
export async function markIfNew(config: ServerConfig, password: string): Promise<void> {
  const { dataDir, initialClusterState } = config;
  if (password === '') return unmark(dataDir);
  if (initialClusterState !== 'new') return;
  if (await Wal.exists(realWorld().disk, dataPaths(config).walDir)) return;
  mkdirSync(dataDir, { recursive: true, mode: 0o700 });
  sync(pendingMarker(dataDir), 'w');
  sync(dataDir, 'r');
}

function unmark(dataDir: string): void {
  if (!existsSync(pendingMarker(dataDir))) return;
  rmSync(pendingMarker(dataDir));
  sync(dataDir, 'r');
}

function sync(path: string, flags: string): void {
  const file = openSync(path, flags, 0o600);
  fsyncSync(file);
  closeSync(file);
}

/** Resolves once the member may serve clients. */
export async function applyRootPassword(member: Member, password: string): Promise<void> {
  const { config, logger, state } = member;
  if (password === '') return;
  if (existsSync(pendingMarker(config.dataDir))) {
    await enableAuthentication(member, await hashOf(password, config.bcryptCost));
    unmark(config.dataDir);
  }
  if (!state.auth.isEnabled)
    logger.warn(
      'authentication is disabled in this existing cluster, and ETCD_ROOT_PASSWORD only applies to a new one; to enable it, run `etcdctl user add root` and `etcdctl auth enable`',
    );
}

async function hashOf(password: string, cost: number): Promise<string> {
  const passwords = new Passwords(cost);
  try {
    return await passwords.hash(password, {
      client: undefined,
      remoteAddress: '',
      onCancel: () => () => undefined,
    });
  } catch (error) {
    throw new ConfigError(`cannot use ETCD_ROOT_PASSWORD: ${messageOf(error)}. Set another one`);
  } finally {
    await passwords.close();
  }
}

async function enableAuthentication(member: Member, hashedPassword: string): Promise<void> {
  for (;;) {
    try {
      await member.linearizableRead();
      const step = nextStep(member, hashedPassword);
      if (step === undefined) return;
      const { error } = await member.propose(step);
      if (error !== undefined) throw error;
    } catch (error) {
      // Usually another member has taken the same step first.
      member.logger.info('retrying to enable authentication', { error: messageOf(error) });
      await pause(member.world.clock, RETRY_MS);
    }
  }
}

/** Undefined if authentication is enabled, or if anything but these steps has changed the store. */
function nextStep(
  { state: { auth }, store }: Member,
  hashedPassword: string,
): Partial<InternalRaftRequest> | undefined {
  const done = [auth.roleNames().includes(ROOT), auth.hashOf(ROOT), auth.hasRole(ROOT, ROOT)];
  const [hasRole, hasUser, isGranted] = done;
  // Each step adds one revision, and so does `auth disable`. A member that starts late can thus
  // tell an unfinished setup from an administrator's decision.
  const isUnused =
    store.revision === FIRST_REVISION &&
    auth.revision === FIRST_REVISION + done.filter(Boolean).length;
  if (auth.isEnabled || !isUnused) return undefined;
  if (!hasRole) return { authRoleAdd: { name: ROOT } };
  if (!hasUser) return { authUserAdd: AuthUserAddRequest.create({ name: ROOT, hashedPassword }) };
  if (!isGranted) return { authUserGrantRole: { user: ROOT, role: ROOT } };
  return { authEnable: {} };
}
