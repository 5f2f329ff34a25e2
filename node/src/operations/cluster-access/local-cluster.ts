// Reads the connection settings of a local cluster (`npm start`) from its state file; see
// node/src/tools/local/state.ts.
import { lstat, readFile, realpath } from 'node:fs/promises';
import { isIPv6 } from 'node:net';
import { dirname, join, resolve } from 'node:path';
import { codeOf, messageOf } from '../../foundation/base/index.ts';
import { writeAtomically } from '../../foundation/platform/atomic-file.ts';
import { readLogin } from '../../store/server-flags/login-secret.ts';
import type { ClusterAccess } from './access.ts';

interface LocalState {
  readonly name: string;
  readonly host: string;
  readonly tls: string;
  readonly members: readonly { readonly name: string; readonly clientPort: number }[];
}

/**
 * Returns undefined if the directory has no cluster.
 * @throws Error if the state file is corrupt
 */
export async function localCluster(directory: string): Promise<ClusterAccess | undefined> {
  const root = join(directory, '.binnacle');
  const file = join(root, 'state.json');
  let text: string;
  try {
    text = await readFile(file, 'utf8');
  } catch (error) {
    if (['ENOENT', 'ENOTDIR'].includes(codeOf(error) ?? '')) return undefined;
    // A pod with another user than the image's starts in a directory that it cannot search.
    if ((await lstat(root).then(() => undefined, codeOf)) === 'EACCES') return undefined;
    throw new Error(`cannot read ${file}: ${messageOf(error)}`, { cause: error });
  }
  const state = parse(text, file);
  const isSecure = state.tls === 'mutual';
  const scheme = isSecure ? 'https' : 'http';
  const host = isIPv6(state.host) ? `[${state.host}]` : state.host;
  const pki = join(root, 'pki');
  const tls = {
    caFile: join(pki, 'ca.crt'),
    certFile: join(pki, 'client.crt'),
    keyFile: join(pki, 'client.key'),
  };
  const login = isSecure ? undefined : readLogin(root);
  return {
    ...(login && { login }),
    kind: 'local',
    stateDir: root,
    name: state.name,
    endpoints: state.members.map(({ clientPort }) => `${scheme}://${host}:${clientPort}`),
    // Members of a local cluster accept root's certificate on their peer port.
    tls: isSecure ? { client: tls, peer: tls } : undefined,
    dataDirs: new Map(state.members.map(({ name }) => [name, join(root, 'members', name)])),
  };
}

/**
 * Records that a recovery has removed all other members, so that the next start replaces them
 * instead of waiting for them.
 * @returns false if the data directory is not that of a local cluster
 */
export async function keepOnlyMember(dataDir: string): Promise<boolean> {
  const paths = [resolve(dataDir), await realpath(dataDir)];
  const [, root, name] =
    paths.map((path) => /^(.*\/\.binnacle)\/members\/([^/]+)$/.exec(path)).find(Boolean) ?? [];
  if (root === undefined || (await localCluster(dirname(root))) === undefined) return false;
  const file = join(root, 'state.json');
  const state = parse(await readFile(file, 'utf8'), file);
  const survivor = state.members.find((member) => member.name === name);
  if (survivor === undefined) return false;
  const members = [{ ...survivor, phase: 'member' }];
  writeAtomically(file, `${JSON.stringify({ ...state, members }, undefined, 2)}\n`, 0o600);
  return true;
}

function parse(text: string, file: string): LocalState {
  try {
    // Written by npm start; only the fields used here are checked.
    const state = JSON.parse(text) as LocalState;
    if (state.members.length > 0 && typeof state.host === 'string') return state;
    throw new Error('it lists no members');
  } catch (error) {
    throw new Error(`${file} is corrupt: ${messageOf(error)}`, { cause: error });
  }
}
