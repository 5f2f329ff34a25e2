// `binnacle ctl` in a member's pod with authentication enabled: the runbook commands must work
// without flags.
import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Authority } from '../../../node/src/foundation/platform/testing/certificates.ts';
import { runBinnacle, type Outcome } from '../../support/run-binnacle.ts';
import { LiveCluster, PEER_NAME } from './live-cluster.ts';

let cluster: LiveCluster;

beforeAll(async () => {
  const authority = await Authority.create('pod');
  const trust = authority.pem;
  cluster = await LiveCluster.start(1, {
    policy: { accept: 'mutual', advertise: 'https' },
    server: { pair: await authority.issueServer('demo-server'), trust },
    peer: { pair: await authority.issueServer(PEER_NAME), trust },
    client: { pair: await authority.issueClient('root'), trust },
  });
  await cluster.untilFollowed({ accept: 'mutual', advertise: 'https' });
});
afterAll(() => cluster.stop());

/** As in the pod, except for the port, which is not free here. */
const ctl = (line: string): Promise<Outcome> =>
  runBinnacle(['ctl', '--endpoints', cluster.endpoints('https').join(), ...line.split(' ')], {
    BINNACLE_TLS_DIR: cluster.member(0).directory.path,
  });

test('the pod can recover from NOSPACE, but a client with a member’s certificate cannot', async () => {
  const done = async (line: string) =>
    expect(await ctl(line), line).toMatchObject({ code: 0, stderr: '' });
  await done('user add root:secret');
  await done('auth enable');
  await done('put greeting hello');
  await done('compaction 2');
  await done('defrag');
  await done('alarm disarm');
  const { path } = cluster.member(0).directory;
  const own = `--cacert ${path}/server/ca.crt --cert ${path}/server/tls.crt --key ${path}/server/tls.key`;
  expect((await ctl(`put greeting hello ${own}`)).stderr).toContain('permission denied');
});

test.each([
  ['the member', /TLS handshake with \S+ failed: .*certificate/],
  ['the client', /TLS handshake with \S+ failed: the member rejected/],
])(
  'doctor names a TLS failure when %s is not trusted, and advises no restore',
  async (side, text) => {
    const other = await Authority.create('other');
    const { directory } = cluster.member(0);
    const trust =
      side === 'the member' ? other.pem : readFileSync(`${directory.path}/server/ca.crt`, 'utf8');
    directory.update({ client: { pair: await other.issueClient('root'), trust } });
    const { code, stdout } = await runBinnacle(
      ['doctor', '--endpoints', cluster.endpoints('https').join(), '-w', 'json'],
      { BINNACLE_TLS_DIR: directory.path },
    );
    expect(code).toBe(1);
    expect(stdout).toMatch(text);
    expect(stdout).not.toMatch(/binnacle (restore|recover)/);
  },
);
