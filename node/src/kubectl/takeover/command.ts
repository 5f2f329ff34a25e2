// `kubectl binnacle takeover`: replaces the etcd of a Helm release with Binnacle, one pod at a time.
// See docs/tasks/migrate-from-bitnami.md.
import { exactly } from '../../terminal/commands.ts';
import { UsageError } from '../../terminal/errors.ts';
import { boolFlag, textFlag } from '../../terminal/flags.ts';
import type { Command } from '../../terminal/program.ts';
import { CONFIRM_FLAGS } from '../change-flags.ts';
import type { Kubectl } from '../kubectl.ts';
import type { Screen } from '../screen.ts';

const OBJECT_NAME = /^[a-z\d]([-a-z\d]*[a-z\d])?$/;

export function takeoverCommand(connect: () => Promise<Kubectl>, screen: Screen): Command {
  return {
    name: 'takeover',
    parameters: '<statefulset>',
    summary: "Replace the etcd of Bitnami's chart with Binnacle, without an outage",
    description:
      'Checks the installation, prints a plan, prompts for confirmation and takes a snapshot. It then prints a Helm command for you to run in another terminal, and waits until every member is replaced. If it is interrupted, run it again.',
    examples: [
      'kubectl binnacle takeover my-etcd -n db',
      { caption: 'Return to etcd', line: 'kubectl binnacle takeover my-etcd -n db --back' },
    ],
    flags: [
      ...CONFIRM_FLAGS,
      boolFlag('back', 'Return to etcd. This is possible until the migration is finalized.'),
      textFlag('output-dir', '.', 'Directory for the snapshot and the file of Helm values.'),
      textFlag(
        'client-secret',
        '',
        "With TLS, the Secret with tls.crt, tls.key and ca.crt of a client. Defaults to the members' own certificate.",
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
      };
      // Loaded on demand, because the other commands do not need the gRPC client.
      if (flags.bool('back')) await (await import('./back.ts')).returnToEtcd(takeover);
      else await (await import('./forward.ts')).takeOver(takeover);
    },
  };
}
