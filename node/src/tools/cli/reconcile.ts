// `binnacle reconcile`: the reconciler on Kubernetes, and the Job that waits for it.
import {
  KubernetesApi,
  isInProgress,
  type ReconcilerStatus,
} from '../../operations/kubernetes/index.ts';
import { readKitFile } from '../../operations/cluster-config/index.ts';
import { reconcile } from '../../operations/reconcile/index.ts';
import { rejectFlags } from '../terminal/arguments.ts';
import { boolFlag, durationFlag, type Flags } from '../terminal/flags.ts';
import { soleCommand } from '../terminal/program.ts';
import { jobProbes } from './job-probes.ts';

const SHUTDOWN_MS = 5_000;
const DEFAULT_KIT_FILE = '/etc/binnacle/kit/kit.json';

/**
 * Reads $BINNACLE_KIT_FILE. $BINNACLE_GATE_TIMEOUT and $BINNACLE_CLIENT_GRACE set the corresponding
 * flags.
 */
export const RECONCILE = soleCommand({
  name: 'reconcile',
  summary: "Reconcile a release's certificates, TLS policy, clients and volumes with its kit.json",
  description:
    'By default, it requests a check from the running reconciler and waits for the result. If no reconciler runs, it does the work itself.',
  examples: ['binnacle reconcile --dry-run'],
  flags: [
    boolFlag('once', 'Run once and exit. This is the default.'),
    boolFlag('watch', 'Run as the reconciler until stopped.'),
    boolFlag('dry-run', 'Print the next step without performing it.'),
    boolFlag(
      'reissue',
      'Reissue the server, peer and client certificates without replacing the CA.',
    ),
  ],
  globals: {
    flags: [
      durationFlag(
        'gate-timeout',
        '5m',
        'Time to wait for the members to load the changes of each step.',
      ),
      durationFlag(
        'client-grace',
        '90s',
        'Time allowed for kubelets to deliver an updated Secret to clients. A CA rotation waits 30 seconds longer than this between steps.',
      ),
    ],
    environmentPrefix: 'BINNACLE_',
  },
  run: (_, flags) => {
    if (flags.bool('watch')) rejectFlags(flags, ['once', 'dry-run', 'reissue'], 'with --watch');
    return run(flags);
  },
});

async function run(flags: Flags): Promise<void> {
  // The previous reconciler is stopped as soon as this one is ready.
  jobProbes.isReady = false;
  const kit = await readKitFile(
    process.env['BINNACLE_KIT_FILE'] || DEFAULT_KIT_FILE,
    process.env['POD_NAMESPACE'],
  );
  const watch = flags.bool('watch');
  const stopped = new AbortController();
  // A step can be interrupted at any point. Finishing it only saves the successor a wait for the
  // Lease.
  process.on('SIGTERM', () => {
    stopped.abort();
    setTimeout(() => process.exit(watch ? 0 : 1), SHUTDOWN_MS);
  });
  using api = KubernetesApi.forJob();
  await reconcile(api, kit, {
    watch,
    signal: stopped.signal,
    onStatus: (status) => (jobProbes.isConverged = isConverged(status)),
    onConnected: () => (jobProbes.isReady = true),
    gateTimeoutMs: flags.durationMs('gate-timeout'),
    clientGraceMs: flags.durationMs('client-grace'),
    reissue: flags.bool('reissue'),
    dryRun: flags.bool('dry-run'),
    print: (line) => process.stdout.write(`${new Date().toISOString()} ${line}\n`),
  });
}

const isConverged = ({ conditions }: ReconcilerStatus): boolean =>
  !conditions.some((one) => isInProgress(one) || one.reason === 'Failed');
