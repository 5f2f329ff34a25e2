/**
 * `npm run conformance [-- --all | PART...]` tests the server with etcd's own tools and suites.
 *
 * The parts are etcdctl, auth, gateway, files, clients, behaviour and e2e, and --all adds
 * binnacle-ctl and check-perf. `sample` is the default parts, with only some tests of etcd's
 * suites. BINNACLE_BIN selects another server, such as etcd to validate the tests. The last line is
 * `N passed, N failed`.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { authSession } from './auth/session.ts';
import { behaviourSuite, e2eSuite } from './behaviour.ts';
import { clientTests } from './clients.ts';
import { binnacleCtlSession, checkPerfSession, etcdctlSession } from './etcdctl/session.ts';
import { fileTests } from './files.ts';
import { gatewayTests } from './gateway.ts';
import { conformanceDirectory, removeScratchDirectories, serverBinary } from '../support/paths.ts';
import { run } from '../support/process.ts';
import { Report } from '../support/report.ts';

/** etcd's suites repeat each test for up to a dozen cluster configurations. */
const SAMPLE = new RegExp(
  '^Test(KVPut|KVGet$|TxnSucc|TxnRange|Watch$|LeaseGrantRevoke|Compact$|Alarm$|AuthTxn|' +
    'CurlV3Watch|ReleaseUpgrade.|V3Metrics)',
);
const tests = process.argv.includes('sample') ? SAMPLE : /^/;

const parts: Record<string, (report: Report) => Promise<void>> = {
  etcdctl: etcdctlSession,
  'binnacle-ctl': binnacleCtlSession,
  'check-perf': checkPerfSession,
  auth: authSession,
  gateway: gatewayTests,
  files: fileTests,
  clients: clientTests,
  behaviour: (report) => behaviourSuite(report, tests),
  e2e: (report) => e2eSuite(report, tests),
};

const ORACLES = [
  'etcd',
  'etcd-last-release',
  'etcdctl',
  'etcdutl',
  'bbolt',
  'behaviour.test',
  'e2e.test',
];

/** These run only with --all, or when they are named. */
const EXTRA = ['binnacle-ctl', 'check-perf'];

const named = process.argv.slice(2).filter((word) => word !== '--all' && word !== 'sample');
const isSelected = (name: string) => process.argv.includes('--all') || !EXTRA.includes(name);
const wanted = named.length > 0 ? named : Object.keys(parts).filter(isSelected);
for (const name of wanted) {
  if (parts[name] !== undefined) continue;
  console.error(`conformance: no part '${name}'; there are: ${Object.keys(parts).join(', ')}`);
  process.exit(2);
}
if (!existsSync(serverBinary)) {
  console.error(`conformance: no server at ${serverBinary}: run 'npm ci', or set BINNACLE_BIN`);
  process.exit(2);
}

const report = new Report();
await report.part('oracles', async () => {
  const script = join(conformanceDirectory, 'build-oracles.sh');
  const outcome = await run(script, ORACLES, { timeoutMs: 20 * 60_000, echo: true });
  if (outcome.code !== 0) throw new Error('etcd’s programs could not be built');
});
if (report.failures.length === 0) {
  for (const name of wanted) await report.part(name, () => parts[name]!(report));
}
const code = report.finish();
if (code === 0) removeScratchDirectories();
process.exit(code);
