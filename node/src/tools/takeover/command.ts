// `kubectl binnacle takeover`: replaces the etcd of a Helm release with Binnacle.
// See docs/tasks/migrate-from-bitnami.md.
import { wasIgnored } from '../../foundation/platform/process/signals.ts';
import { exactly } from '../terminal/commands.ts';
import { UsageError } from '../terminal/errors.ts';
import { boolFlag, repeatableFlag, textFlag } from '../terminal/flags.ts';
import type { Command } from '../terminal/program.ts';
import { CONFIRM_FLAGS, type Kubectl, type Screen } from '../kubectl/index.ts';

const EXIT_SIGINT = 130;
const OBJECT_NAME = /^[a-z\d]([-a-z\d]*[a-z\d])?$/;

export function takeoverCommand(connect: () => Promise<Kubectl>, screen: Screen): Command {
  return {
    name: 'takeover',
    parameters: '<statefulset>',
    summary: "Replace the etcd of Bitnami's chart with Binnacle",
    description:
      'Checks the installation and the upgrade, prints a plan, prompts for confirmation and takes a snapshot. It then prints a Helm command for you to run in another terminal, and waits until every member is replaced. The plan says if this needs an outage. If it is interrupted, run it again.',
    examples: [
      'kubectl binnacle takeover my-etcd -n db',
      { caption: 'Return to etcd', line: 'kubectl binnacle takeover my-etcd -n db --back' },
    ],
    flags: [
      ...CONFIRM_FLAGS,
      repeatableFlag(
        'accept',
        'Continue although the setting or object with this name is not carried over.',
      ),
      textFlag(
        'chart',
        '',
        "The chart of your upgrade, for the check. Defaults to this version of Binnacle's chart.",
      ),
      repeatableFlag('values', 'A file of your own values for that upgrade.'),
      boolFlag('back', 'Return to etcd. This is possible until the migration is finalized.'),
      textFlag('output-dir', '.', 'Directory for the snapshot and the file of Helm values.'),
      textFlag(
        'client-secret',
        '',
        "With TLS, the Secret with tls.crt, tls.key and ca.crt of a client. Defaults to the members' own certificate.",
      ),
      textFlag(
        'peer-secret',
        '',
        'With TLS, a Secret with tls.crt, tls.key and ca.crt for the connections between members. It causes an outage.',
      ),
    ],
    run: async (args, flags) => {
      const [name = ''] = exactly(args, 'takeover', '<statefulset>');
      if (!OBJECT_NAME.test(name))
        throw new UsageError(`${JSON.stringify(name)} is not a valid name of a StatefulSet`);
      const takeover = {
        name,
        kubectl: await connect(),
        screen,
        isPlanOnly: flags.bool('plan'),
        isConfirmed: flags.bool('yes'),
        directory: flags.text('output-dir'),
        clientSecret: flags.text('client-secret'),
        peerSecret: flags.text('peer-secret'),
        accepted: flags.all('accept'),
        chart: flags.text('chart'),
        valueFiles: flags.all('values'),
      };
      if (!wasIgnored('SIGINT'))
        process.once('SIGINT', () => {
          screen.line('\nInterrupted. To continue, run the same command again.');
          process.exit(EXIT_SIGINT);
        });
      // Loaded on demand, because the other commands do not need the gRPC client.
      if (flags.bool('back')) await (await import('./back.ts')).returnToEtcd(takeover);
      else await (await import('./forward.ts')).takeOver(takeover);
    },
  };
}
