// Pods whose certificates lack names: what they and doctor report, and that correcting the files is
// enough.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { Authority } from '../../../node/src/foundation/platform/testing/certificates.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { TestStatefulSet } from '../../support/pods.ts';
import { runBinnacle } from '../../support/run-binnacle.ts';
import { MountedDirectory } from '../tls/mounted-directory.ts';

const NET = '127.0.73';
const ALL = [0, 1, 2, 3, 9];
const WAIT_MS = 60_000;

let authority: Authority;
let mounted: MountedDirectory;
let set: TestStatefulSet;

async function provide(role: 'server' | 'peer', ordinals: readonly number[]): Promise<void> {
  const names = ['dns:localhost', ...ordinals.map((ordinal) => `ip:${NET}.${ordinal + 1}`)];
  const pair = await authority.issueServer(`store-${role}`, names);
  mounted.update({ [role]: { pair, trust: authority.pem } });
}

async function doctor(): Promise<string> {
  const endpoints = set.members(3).map(({ host }) => `https://${host}:2379`);
  const environment = { BINNACLE_TLS_DIR: mounted.path };
  const file = (name: string) => join(mounted.path, 'server', name);
  const tls = [
    `--cacert=${file('ca.crt')}`,
    `--cert=${file('tls.crt')}`,
    `--key=${file('tls.key')}`,
  ];
  return (await runBinnacle(['doctor', `--endpoints=${endpoints}`, ...tls], environment)).stdout;
}

const until = (read: () => Promise<string>, text: string | RegExp) =>
  expect.poll(read, { timeout: WAIT_MS, interval: 500 }).toMatch(text);
const startProblemOf = (ordinal: number) => async () =>
  (await set.pod(ordinal).probe('startup')).text;

beforeEach(async () => {
  authority = await Authority.create('company');
  mounted = new MountedDirectory(mkdtempSync(join(tmpdir(), 'binnacle-tls-')));
  mounted.update({ policy: { accept: 'mutual', advertise: 'https' } });
  await provide('server', [0, 1, 2]);
  await provide('peer', [0, 1, 2]);
  set = new TestStatefulSet(NET, [`--tls-dir=${mounted.path}`]);
  await set.begin(3);
  await set.untilReady(3);
});
afterEach(async () => {
  await set.end();
  rmSync(mounted.path, { recursive: true });
});

test('a new pod waits until both certificates have its name', async () => {
  await set.scale(4);
  await until(
    startProblemOf(3),
    `the peer certificate lacks the name ${NET}.4, and the server certificate lacks`,
  );
  expect(await doctor()).toMatch(/serving\.\n3 of 3 members responded; 3 voting\.\nNo problems/);
  const report: unknown = await (await fetch(`http://${NET}.4:2381/probe/tls`)).json();
  expect(report).toMatchObject({ peer: { trust: [expect.any(String)] } });
  await provide('peer', ALL);
  await until(startProblemOf(3), 'cannot join the cluster: the server certificate lacks');
  await provide('server', ALL);
  await set.untilReady(4);
  expect(set.events[0]).toMatchObject({ reason: 'InvalidCertificate' });
});

test('the temporary member waits only for its peer name', async () => {
  set.pod(9).start();
  await until(startProblemOf(9), `the peer certificate lacks the name ${NET}.10`);
  await provide('peer', ALL);
  await eventually('its start', () => set.pod(9).log.includes('joining the cluster'), WAIT_MS);
});

test('doctor names a rejected peer certificate, and a correct one restores the quorum', async () => {
  await provide('peer', []);
  await until(doctor, /WARNING +a peer certificate is rejected.*valid for localhost, not 127/);
  for (const pod of set.members(3)) await pod.stop('SIGKILL');
  set.pod(2).wipe();
  await set.scale(3);
  await until(doctor, /^.*\n\nCRITICAL +a peer certificate is rejected/);
  await until(
    startProblemOf(2),
    `the peer certificate lacks the names ${NET}.1, ${NET}.2, ${NET}.3.`,
  );
  await provide('peer', ALL);
  await set.untilReady(3);
  await until(doctor, 'No problems');
});
