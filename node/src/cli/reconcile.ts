// `binnacle reconcile`: the Kubernetes job that manages certificates, the TLS policy and volumes.
import { KubernetesApi } from '../kubernetes/index.ts';
import { readKitFile } from '../kubernetes/kit-reader.ts';
import { reconcile, reconcileClients } from '../reconcile/index.ts';
import { rejectFlags } from '../command-line/arguments.ts';
import { exactly, type Program } from '../command-line/commands.ts';
import { boolFlag, durationFlag, type Flags } from '../command-line/flags.ts';

const DEFAULT_KIT_FILE = '/etc/binnacle/kit/kit.json';

/**
 * Reads $BINNACLE_KIT_FILE. $BINNACLE_GATE_TIMEOUT and $BINNACLE_CLIENT_GRACE set the corresponding
 * flags.
 */
export const RECONCILE: Program = {
  name: 'binnacle',
  summary: '',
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
  commands: [
    {
      name: 'reconcile',
      summary:
        "Reconcile a release's certificates, TLS policy, clients and volumes with its kit.json",
      examples: ['binnacle reconcile --dry-run'],
      flags: [
        boolFlag('once', 'Run once and exit. This is the default.'),
        boolFlag(
          'watch-clients',
          'Reconcile the declared clients, certificates from an external issuer, new volumes and unschedulable members every ten seconds until stopped.',
        ),
        boolFlag('dry-run', 'Print the next step without performing it.'),
        boolFlag(
          'reissue',
          'Reissue the server, peer and client certificates without replacing the CA.',
        ),
      ],
      run: (args, flags) => {
        exactly(args, 'reconcile');
        if (flags.bool('watch-clients'))
          rejectFlags(flags, ['once', 'dry-run', 'reissue'], 'with --watch-clients');
        return run(flags);
      },
    },
  ],
};

async function run(flags: Flags): Promise<void> {
  const kit = await readKitFile(
    process.env['BINNACLE_KIT_FILE'] || DEFAULT_KIT_FILE,
    process.env['POD_NAMESPACE'],
  );
  // Process 1 ignores signals that it does not handle. A pass can be interrupted at any point.
  if (flags.bool('watch-clients')) process.on('SIGTERM', () => process.exit(0));
  const api = KubernetesApi.forJob();
  try {
    await (flags.bool('watch-clients') ? reconcileClients : reconcile)(api, kit, {
      gateTimeoutMs: flags.durationMs('gate-timeout'),
      clientGraceMs: flags.durationMs('client-grace'),
      reissue: flags.bool('reissue'),
      dryRun: flags.bool('dry-run'),
      print: (line) => process.stdout.write(`${new Date().toISOString()} ${line}\n`),
    });
  } finally {
    api.close();
  }
}
