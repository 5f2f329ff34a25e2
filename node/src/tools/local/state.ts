// The persistent state of a local cluster. It is written before each change, so that a start after
// a crash can resume.
import * as fs from 'node:fs';
import { z } from 'zod';
import { NEW_STANDBY, type StandbyState } from '../../operations/standby-state/index.ts';
import { messageOf } from '../../foundation/base/index.ts';
import {
  hasStandby,
  PORT_STEP,
  type ClusterConfig,
} from '../../operations/cluster-config/index.ts';
import { commandLineFor } from '../../foundation/platform/called-as.ts';
import { PRIVATE_MODE, readIfThere, writeAtomically } from './files.ts';
import type { Paths } from './paths.ts';
import { Problem } from '../terminal/problem.ts';

const memberSchema = z.strictObject({
  name: z.string(),
  clientPort: z.int(),
  peerPort: z.int(),
  /** `joining`: not yet a voter. `leaving`: being removed, or removed but not yet cleaned up. */
  phase: z.enum(['member', 'joining', 'leaving']),
});

const withRole = z.object({ role: z.enum(['standby', 'primary']) });

const stateSchema = z.strictObject({
  format: z.literal(1),
  name: z.string(),
  /** --initial-cluster-token, which keeps members from joining the wrong cluster. */
  token: z.string(),
  host: z.string(),
  /** `off` is the former name of `plain`. */
  tls: z.preprocess((value) => (value === 'off' ? 'plain' : value), z.enum(['mutual', 'plain'])),
  clientPort: z.int(),
  peerPort: z.int(),
  /**
   * True once all initial members have responded. After that, an empty data directory means data
   * loss.
   */
  founded: z.boolean(),
  members: z.array(memberSchema).min(1),
  /** Absent unless the cluster has used the `standby` settings. Only the supervisor writes it. */
  standby: z.custom<StandbyState>((value) => withRole.safeParse(value).success).exactOptional(),
});

export type MemberState = z.output<typeof memberSchema>;
export type ClusterState = z.output<typeof stateSchema>;

/** Immutable settings and their paths in cluster.yaml. */
const FIXED = [
  ['name', ['name']],
  ['tls', ['tls', 'mode']],
  ['host', ['local', 'host']],
  ['clientPort', ['local', 'clientPort']],
  ['peerPort', ['local', 'peerPort']],
] as const;

/** @throws Problem for a TLS mode that is supported only on Kubernetes */
export function newState(config: ClusterConfig, token: string): ClusterState {
  const { host, clientPort, peerPort } = config.local;
  const members = Array.from({ length: config.members }, (_, index) =>
    newMember({ clientPort, peerPort }, index + 1, 'member'),
  );
  const { name } = config;
  const { mode } = config.tls;
  if (mode === 'server')
    throw new Problem(
      'cluster.yaml: tls.mode: server is supported only on Kubernetes; for a local cluster, use mutual or plain.',
    );
  return {
    format: 1,
    name,
    token,
    host,
    tls: mode,
    clientPort,
    peerPort,
    founded: false,
    members,
    ...(hasStandby(config) && { standby: NEW_STANDBY }),
  };
}

export const isStandby = ({ standby }: ClusterState): boolean => standby?.role === 'standby';

/** Whether a member has the copy of a standby, which a promotion turns into its data. */
export const hasCopy = (paths: Paths, name: string): boolean =>
  fs.existsSync(`${paths.dataDir(name)}.standby/member/snap/db`);

/** @param ordinal starts at 1 */
export function newMember(
  ports: { readonly clientPort: number; readonly peerPort: number },
  ordinal: number,
  phase: MemberState['phase'],
): MemberState {
  const offset = (ordinal - 1) * PORT_STEP;
  return {
    name: `m${ordinal}`,
    clientPort: ports.clientPort + offset,
    peerPort: ports.peerPort + offset,
    phase,
  };
}

export function ordinalOf(member: MemberState): number {
  return Number(member.name.slice(1));
}

/** Immutable settings that differ from those the cluster was created with. */
export function fixedChanges(state: ClusterState, config: ClusterConfig) {
  const wanted = { name: config.name, tls: config.tls.mode, ...config.local };
  return FIXED.filter(([key]) => state[key] !== wanted[key]).map(([key, path]) => ({
    path,
    was: state[key],
    is: wanted[key],
  }));
}

export function writeState(paths: Paths, state: ClusterState): void {
  writeAtomically(paths.stateFile, `${JSON.stringify(state, undefined, 2)}\n`, PRIVATE_MODE);
}

/**
 * Returns undefined if the directory has no cluster yet.
 * @throws Problem if the directory is incomplete, so that its data is neither used nor overwritten
 */
export function readState(paths: Paths): ClusterState | undefined {
  const text = readIfThere(paths.stateFile);
  if (text === undefined) {
    const found = fs.existsSync(paths.members) ? fs.readdirSync(paths.members) : [];
    if (found.length === 0) return undefined;
    throw new Problem(
      `${paths.root} is incomplete: it has data for ${found.join(', ')}, but state.json ` +
        `is missing. Restore state.json, or rename the directory to start an empty cluster:\n` +
        `  mv '${paths.root}' '${paths.root}.old'`,
    );
  }
  try {
    return stateSchema.parse(JSON.parse(text));
  } catch (error) {
    throw new Problem(
      `${paths.stateFile} is corrupt (${messageOf(error).split('\n')[0]}). Restore a good copy, or rename the directory ` +
        `to start an empty cluster:\n  mv '${paths.root}' '${paths.root}.old'`,
    );
  }
}

/** @throws Problem if the directory has no cluster */
export function requireState(paths: Paths): ClusterState {
  const state = readState(paths);
  if (state !== undefined) return state;
  const start = commandLineFor('up');
  throw new Problem(`There is no cluster in this directory. Run \`${start}\` to create one.`);
}

/**
 * A member that lost its data directory must not restart under its old ID, because it could vote
 * twice in a term. If the others have quorum, it is removed and replaced.
 * @returns the names of the members without data, now marked as leaving
 * @throws Problem if too many data directories are missing
 */
export function replaceLost(paths: Paths, state: ClusterState): string[] {
  if (!state.founded || isStandby(state)) return [];
  const voters = state.members.filter((member) => member.phase === 'member');
  const lost = voters.filter(
    ({ name }) => !fs.existsSync(paths.dataDir(name)) && !hasCopy(paths, name),
  );
  if (lost.length * 2 >= voters.length && lost.length > 0) {
    const directories = lost.map((member) => paths.dataDir(member.name)).join(', ');
    const remaining = voters
      .filter((member) => !lost.includes(member))
      .map(({ name }) => ` '${paths.dataDir(name)}'`)
      .join('');
    const rescue =
      remaining === ''
        ? 'to restore the latest backup instead, add `bootstrap: { from: { destination: { kind: backup } } }` to cluster.yaml, and remove its `standby` section if it has one.'
        : `you can also continue from the rest:\n  binnacle recover${remaining}`;
    throw new Problem(
      `${paths.root} is incomplete: ${directories} ${lost.length === 1 ? 'is' : 'are'} missing, and the cluster has no quorum without ` +
        `that data. Restore it, or rename the directory to abandon the cluster and start an empty one:\n` +
        `  mv '${paths.root}' '${paths.root}.old'\nIf that data is permanently lost, ${rescue}`,
    );
  }
  for (const member of lost) member.phase = 'leaving';
  return lost.map((member) => member.name);
}
