/**
 * Tests certificate rotation with cert-manager's real controllers, a real API server, the chart, and
 * members and jobs as processes. Run build.sh first.
 *
 *   run.ts [stand-in] [own-ca] [users-ca] [old-copies] [trust-bundle] [intermediate] [kube-apiserver] [libraries] [upgrades]
 *
 * KUBERNETES_CACHE names the directory whose bin/ has kube-apiserver, kube-controller-manager and kubectl, unless they are on PATH.
 */
import { installDrivers } from '../../clients/drivers.ts';
import { removeScratchDirectories, scratchDirectory } from '../../support/paths.ts';
import { killChildren } from '../../support/process.ts';
import { Report } from '../../support/report.ts';
import { exitWithoutApiServer } from '../../support/api-server.ts';
import { lastRelease } from '../last-release.ts';
import { ControlPlane, isolate, resolveNames } from './control-plane.ts';
import { NAMESPACE, ORDINALS, addressOf, hostOf } from './pods.ts';
import { intermediate } from './intermediate.ts';
import { kubeApiServer, libraries } from './real-applications.ts';
import { oldCopies, ownCa, trustBundle, upgrades, usersCa, type Step } from './scenarios.ts';
import { compareStandIn } from './stand-in.ts';

const PARTS: Record<string, (plane: ControlPlane, step: Step) => Promise<void>> = {
  'stand-in': (plane, step) => step('it behaves as cert-manager does', () => compareStandIn(plane)),
  'own-ca': ownCa,
  'users-ca': usersCa,
  'old-copies': oldCopies,
  'trust-bundle': trustBundle,
  intermediate,
  'kube-apiserver': kubeApiServer,
  libraries,
  upgrades: (plane, step) => upgrades(plane, step, lastRelease()),
};

const names = process.argv.length > 2 ? process.argv.slice(2) : Object.keys(PARTS);
const unknown = names.find((name) => !(name in PARTS));
if (unknown !== undefined) throw new Error(`${unknown} is not one of ${Object.keys(PARTS).join()}`);
exitWithoutApiServer();
// The network namespace has no access to a package registry.
if (names.includes('upgrades')) lastRelease();
if (names.includes('libraries')) await installDrivers();
isolate();
const hosts = ORDINALS.map(
  (each) => `${addressOf(each)} ${hostOf(each)} binnacle.${NAMESPACE}.svc`,
);
resolveNames(scratchDirectory('hosts'), hosts);

const report = new Report();
const step: Step = async (title, work) => {
  const beganMs = Date.now();
  const result = await work().catch((error: unknown) => {
    throw new Error(title, { cause: error });
  });
  const requests = typeof result === 'number' ? `, ${result} requests` : '';
  report.pass(`${title} (${Math.round((Date.now() - beganMs) / 1000)} s${requests})`);
};
for (const name of names)
  await report.part(name, async () => {
    const directory = scratchDirectory(name);
    console.log(`  logs: ${directory}`);
    try {
      const plane = await ControlPlane.start(directory);
      await plane.server.kubectl(['create', 'namespace', NAMESPACE]);
      await PARTS[name]!(plane, step);
    } finally {
      await killChildren();
    }
  });
const code = report.finish();
if (code === 0) removeScratchDirectories();
process.exit(code);
