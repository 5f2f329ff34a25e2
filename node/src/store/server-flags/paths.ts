// The layout of a data directory, which matches etcd's. etcd ignores the additional files.
import { join } from 'node:path';
import type { ServerConfig } from './config.ts';

export interface DataPaths {
  readonly dataDir: string;
  readonly memberDir: string;
  readonly walDir: string;
  readonly snapDir: string;
  readonly database: string;
  readonly checkpoint: string;
  readonly history: string;
  /** Exists if the member has stopped because its data contradicts the cluster's history. */
  readonly diverged: string;
  /** Exists while a member that has joined a cluster catches up. */
  readonly joined: string;
  readonly lostState: string;
  readonly peerPositions: string;
}

export function dataPaths(config: Pick<ServerConfig, 'dataDir' | 'walDir'>): DataPaths {
  const memberDir = join(config.dataDir, 'member');
  const snapDir = join(memberDir, 'snap');
  return {
    dataDir: config.dataDir,
    memberDir,
    walDir: config.walDir === '' ? join(memberDir, 'wal') : config.walDir,
    snapDir,
    database: join(snapDir, 'db'),
    checkpoint: join(memberDir, 'checkpoint'),
    history: join(memberDir, 'history'),
    diverged: join(memberDir, 'diverged'),
    joined: join(memberDir, 'joined'),
    lostState: join(memberDir, 'lost-state'),
    peerPositions: join(memberDir, 'peer-positions'),
  };
}
