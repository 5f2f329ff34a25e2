// Declared clients in password mode: a login appears in the archiver's pod, and then authentication
// is enabled.
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import {
  DEFAULT_SETTINGS,
  openDestination,
  runArchiver,
} from '../../../node/src/operations/backup/index.ts';
import type { ClusterAccess } from '../../../node/src/operations/cluster-access/access.ts';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { startCluster } from '../../support/cluster.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';

const WAIT_MS = 60_000;
const HOUR_MS = 3_600_000;

test('the archiver loads a new login before it needs it', { timeout: 3 * WAIT_MS }, async () => {
  const flags = ['--unsafe-no-fsync', '--bcrypt-cost=4'];
  const cluster = await startCluster({ members: 1, flags, startTimeoutMs: WAIT_MS });
  onTestFinished(() => cluster.stop());
  const { endpoints } = cluster;
  const login = { user: 'root', password: 'secret' };
  let access: ClusterAccess = { kind: 'endpoints', name: 'shop', endpoints, tls: undefined };
  let loaded = access;
  const notes: string[] = [];
  const stop = new AbortController();
  const url = join(cluster.directory, 'archive');
  const running = runArchiver({
    access: () => Promise.resolve((loaded = access)),
    destination: await openDestination(url),
    backup: { ...DEFAULT_SETTINGS, url, verifies: false },
    settings: {
      intervalMs: 100,
      windowMs: 0,
      baseIntervalMs: HOUR_MS,
      baseEntries: 1e6,
      holdMs: HOUR_MS,
    },
    note: (line) => notes.push(line),
    signal: stop.signal,
  });
  try {
    await eventually('a base backup', () => notes.join().includes('saved base backup'), WAIT_MS);
    access = { ...access, login };
    await eventually('the login to be loaded', () => loaded === access, WAIT_MS);
    using client = new Client({ endpoints, ...login, timeoutMs: WAIT_MS });
    await client.auth.addUser(login.user, login.password);
    await client.auth.grantRole(login.user, 'root');
    await client.auth.enable();
    await client.put('key', 'value');
  } finally {
    stop.abort();
    await running;
  }
  expect(notes.filter((line) => line.includes('credentials'))).toEqual([]);
});
