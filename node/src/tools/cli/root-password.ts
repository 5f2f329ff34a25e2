// Keeps authentication enabled on a member that has a root password.
//
// The steps depend only on the replicated users and roles. An interrupted setup therefore continues
// at the next start, and any majority completes it. They are proposed without a user, so none of
// them takes effect once another member has enabled authentication.
import { readFileSync } from 'node:fs';
import { ROOT, type AuthStore } from '../../store/auth/index.ts';
import { messageOf, pause } from '../../foundation/base/index.ts';
import { Passwords } from '../../foundation/platform/index.ts';
import { ConfigError, type FlagSource } from '../../store/server-flags/index.ts';
import type { Member } from '../../store/server/index.ts';
import type { InternalRaftRequest } from '../../foundation/wire/gen/raft-internal.ts';
import { AuthUserAddRequest } from '../../foundation/wire/gen/rpc.ts';

const RETRY_MS = 200;

/**
 * Bitnami's variables apply however the member is started, because ignoring them would leave it
 * open. The file takes precedence.
 * @returns '' if there is no password
 * @throws ConfigError if the file is unreadable or empty
 */
export function rootPasswordIn(environment: FlagSource['environment']): string {
  const path = environment['ETCD_ROOT_PASSWORD_FILE'];
  if (!path) return environment['ETCD_ROOT_PASSWORD'] ?? '';
  try {
    const password = readFileSync(path, 'utf8').replace(/\n+$/, '');
    if (password === '') throw new Error(`${path} is empty`);
    return password;
  } catch (error) {
    throw new ConfigError(
      `cannot read ETCD_ROOT_PASSWORD_FILE: ${messageOf(error)}. Write the password to the file, and make it readable by the member's user`,
    );
  }
}

/** Resolves once the member may serve clients. It must have caught up with the leader. */
export async function applyRootPassword(member: Member, password: string): Promise<void> {
  const { access } = member;
  access.requiredBy = 'ETCD_ROOT_PASSWORD';
  let isEnabling = false;
  const ensureEnabled = async (): Promise<void> => {
    if (isEnabling) return;
    isEnabling = true;
    while (!access.isEnabled) await enableAuthentication(member, password);
    isEnabling = false;
  };
  // A peer without the password accepts `auth disable`. An error here stops the process.
  access.auth.onChange(() => void ensureEnabled());
  await ensureEnabled();
}

async function enableAuthentication(member: Member, password: string): Promise<void> {
  const { config, logger, state } = member;
  logger.info('enabling authentication, because ETCD_ROOT_PASSWORD is set');
  const hashedPassword = await hashOf(password, config.bcryptCost);
  let isPasswordSet = false;
  while (!state.auth.isEnabled) {
    try {
      await member.linearizableRead();
      if (state.auth.isEnabled) break;
      const step = nextStep(state.auth, hashedPassword, isPasswordSet);
      const { error } = await member.propose(step);
      if (error !== undefined) throw error;
      if (step.authUserAdd ?? step.authUserChangePassword) isPasswordSet = true;
    } catch (error) {
      // Usually another member has taken the same step first.
      logger.info('retrying to enable authentication', { error: messageOf(error) });
      await pause(member.world.clock, RETRY_MS);
    }
  }
  warnOfAdministrators(member);
}

function nextStep(
  auth: AuthStore,
  hashedPassword: string,
  isPasswordSet: boolean,
): Partial<InternalRaftRequest> {
  const name = ROOT;
  const root = auth.records.users.get(name);
  if (!auth.roleNames().includes(name)) return { authRoleAdd: { name } };
  if (root === undefined)
    return { authUserAdd: AuthUserAddRequest.create({ name, hashedPassword }) };
  // Such a user cannot be given a password.
  if (root.options?.noPassword) return { authUserDelete: { name } };
  // While authentication was disabled, any client could have chosen the stored password.
  if (!isPasswordSet) return { authUserChangePassword: { name, password: '', hashedPassword } };
  if (!auth.hasRole(name, ROOT)) return { authUserGrantRole: { user: name, role: ROOT } };
  return { authEnable: {} };
}

function warnOfAdministrators({ logger, state: { auth } }: Member): void {
  const users = auth.usernames().filter((name) => name !== ROOT && auth.hasRole(name, ROOT));
  if (users.length === 0) return;
  logger.warn(
    'other users have the root role, which any client could grant while authentication was disabled; delete those that you do not know',
    { users },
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
