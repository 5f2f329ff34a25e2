// auth enable, disable and status.
import { isEtcdError } from '../../../foundation/client/index.ts';
import type { Transport } from '../../../foundation/client/transport.ts';
import { AuthService } from '../../../foundation/wire/gen/rpc.ts';
import type { Command } from '../../terminal/commands.ts';
import type { Flags } from '../../terminal/flags.ts';
import { inFormats, printResponse, print } from './format.ts';
import { unaryCall, withTransport } from './session.ts';

export const AUTH_COMMANDS: readonly Command[] = [
  {
    name: 'auth enable',
    summary: 'Enable authentication',
    examples: ['binnacle ctl auth enable'],
    run: async (_, flags) => {
      await withTransport(flags, enable);
      print('Authentication Enabled\n');
    },
  },
  {
    name: 'auth disable',
    summary: 'Disable authentication',
    examples: ['binnacle ctl auth disable --user root'],
    run: async (_, flags) => {
      await unaryCall(flags, AuthService.authDisable, {});
      print('Authentication Disabled\n');
    },
  },
  {
    name: 'auth status',
    summary: 'Show whether authentication is enabled',
    examples: ['binnacle ctl auth status'],
    run: inFormats(['json', 'protobuf'], status),
  },
];

/** Grants the root role to the root user if it is missing. */
async function enable(transport: Transport): Promise<void> {
  const { authEnable, roleAdd, userGrantRole } = AuthService;
  const once = { retry: 'once' } as const;
  const change = () => transport.unary(authEnable, authEnable.request.create(), once);
  try {
    await change();
  } catch (error) {
    if (!isEtcdError(error, 'RootRoleNotExist')) throw error;
    await transport.unary(roleAdd, { name: 'root' }, once);
    await transport.unary(userGrantRole, { user: 'root', role: 'root' }, once);
    await change();
  }
}

async function status(_: readonly string[], flags: Flags): Promise<void> {
  const { authStatus } = AuthService;
  const response = await unaryCall(flags, authStatus, {}, 'repeatable');
  const { enabled, authRevision } = response;
  printResponse(flags, {
    message: [authStatus.response, response],
    simple: () => print(`Authentication Status: ${enabled}\nAuthRevision: ${authRevision}\n`),
  });
}
