// downgrade validate, enable and cancel.
import { DowngradeAction, MaintenanceService } from '../../../foundation/wire/gen/rpc.ts';
import { exactly, type Command } from '../../terminal/commands.ts';
import { UsageError } from '../../terminal/errors.ts';
import type { Flags } from '../../terminal/flags.ts';
import { inFormats, printResponse, print } from './format.ts';
import { unaryCall } from './session.ts';

const TARGET = '<TARGET_VERSION>';

export const DOWNGRADE_COMMANDS: readonly Command[] = [
  {
    name: 'downgrade validate',
    parameters: TARGET,
    summary: 'Check whether the cluster can be downgraded to a version',
    examples: ['binnacle ctl downgrade validate 3.6'],
    run: downgradeRunner('validate', DowngradeAction.VALIDATE, TARGET),
  },
  {
    name: 'downgrade enable',
    parameters: TARGET,
    summary: 'Start a downgrade of the cluster to a version',
    examples: ['binnacle ctl downgrade enable 3.6'],
    run: downgradeRunner('enable', DowngradeAction.ENABLE, TARGET),
  },
  {
    name: 'downgrade cancel',
    summary: 'Cancel the downgrade in progress',
    examples: ['binnacle ctl downgrade cancel'],
    run: downgradeRunner('cancel', DowngradeAction.CANCEL),
  },
];

function downgradeRunner(name: string, action: number, ...parameters: string[]): Command['run'] {
  return inFormats(['json', 'protobuf'], async (args: readonly string[], flags: Flags) => {
    const [version = ''] = exactly(args, `downgrade ${name}`, ...parameters);
    if (parameters.length > 0 && version === '')
      throw new UsageError('the target version is empty; give a version such as 3.6');
    const method = MaintenanceService.downgrade;
    const response = await unaryCall(flags, method, { action, version });
    printResponse(flags, {
      message: [method.response, response],
      simple: () => print(`Downgrade ${name} success, cluster version ${response.version}\n`),
    });
  });
}
