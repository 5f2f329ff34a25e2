// user add, delete, get, list, passwd, grant-role and revoke-role.
import { UserAddOptions } from '../../../foundation/wire/gen/auth.ts';
import { AuthService } from '../../../foundation/wire/gen/rpc.ts';
import { exactly, type Command } from '../../terminal/commands.ts';
import { UsageError } from '../../terminal/errors.ts';
import { boolFlag, textFlag, type FlagSpec, type Flags } from '../../terminal/flags.ts';
import { promptNewPassword } from '../../terminal/password.ts';
import { CHANGE_FORMATS, changeCommand, makeChange } from './auth-changes.ts';
import { inFormats, printResponse, print } from './format.ts';
import { showRole } from './role.ts';
import { unaryCall } from './session.ts';
import { readInputPassword } from './standard-input.ts';
import { splitOnce } from '../../../foundation/base/text.ts';

const LIST_FORMATS = ['json', 'protobuf'] as const;

const INTERACTIVE: FlagSpec = boolFlag(
  'interactive',
  'Prompt for the password. If false, read it from standard input.',
  true,
);

export const USER_COMMANDS: readonly Command[] = [
  {
    name: 'user add',
    parameters: '<name or name:password>',
    summary: 'Add a user',
    examples: ['binnacle ctl user add alice'],
    flags: [
      INTERACTIVE,
      textFlag('new-user-password', '', 'Password of the new user.'),
      boolFlag(
        'no-password',
        'Create a user without a password, who can authenticate only with a certificate.',
      ),
    ],
    run: inFormats(CHANGE_FORMATS, add),
  },
  changeCommand({
    name: 'user delete',
    parameters: ['<name>'],
    summary: 'Delete a user',
    examples: ['binnacle ctl user delete alice'],
    method: AuthService.userDelete,
    request: (name = '') => ({ name }),
    text: (name) => `User ${name} deleted`,
  }),
  {
    name: 'user get',
    parameters: '<name>',
    summary: 'Print the roles of a user',
    examples: ['binnacle ctl user get alice --detail'],
    flags: [boolFlag('detail', 'Also print the permissions of each role.')],
    run: get,
  },
  {
    name: 'user list',
    summary: 'List all users',
    examples: ['binnacle ctl user list'],
    run: inFormats(LIST_FORMATS, list),
  },
  {
    name: 'user passwd',
    parameters: '<name>',
    summary: 'Change the password of a user',
    examples: ['binnacle ctl user passwd alice'],
    flags: [INTERACTIVE],
    run: inFormats(CHANGE_FORMATS, changePassword),
  },
  changeCommand({
    name: 'user grant-role',
    parameters: ['<name>', '<role>'],
    summary: 'Give a user the permissions of a role',
    examples: ['binnacle ctl user grant-role alice reader'],
    method: AuthService.userGrantRole,
    request: (user = '', role = '') => ({ user, role }),
    text: (name, role) => `Role ${role} is granted to user ${name}`,
  }),
  changeCommand({
    name: 'user revoke-role',
    parameters: ['<name>', '<role>'],
    summary: "Remove one of a user's roles",
    examples: ['binnacle ctl user revoke-role alice reader'],
    method: AuthService.userRevokeRole,
    request: (name = '', role = '') => ({ name, role }),
    text: (name, role) => `Role ${role} is revoked from user ${name}`,
  }),
];

async function add(args: readonly string[], flags: Flags): Promise<void> {
  const [given = ''] = exactly(args, 'user add', '<name or name:password>');
  const { name, password } = await newUser(given, flags);
  const options = UserAddOptions.create({ noPassword: password === undefined });
  const request = { name, password: password ?? '', options };
  await makeChange(flags, AuthService.userAdd, request, `User ${name} created`);
}

async function newUser(
  given: string,
  flags: Flags,
): Promise<{ name: string; password: string | undefined }> {
  if (flags.bool('no-password')) return { name: given, password: undefined };
  const password = flags.text('new-user-password');
  if (password !== '') return { name: given, password };
  const [name = '', inline] = splitOnce(given, ':');
  if (inline === undefined) return { name, password: await newPassword(name, flags) };
  if (name === '') throw new UsageError('the user name is empty; use NAME or NAME:PASSWORD');
  return { name, password: inline };
}

const newPassword = (name: string, flags: Flags): Promise<string> =>
  flags.bool('interactive') ? promptNewPassword(name) : pipedPassword();

/** The first word on standard input. */
async function pipedPassword(): Promise<string> {
  const text = await readInputPassword();
  return text.trimStart().split(/\s/, 1)[0] ?? '';
}

async function changePassword(args: readonly string[], flags: Flags): Promise<void> {
  const [name = ''] = exactly(args, 'user passwd', '<name>');
  const password = await newPassword(name, flags);
  await makeChange(flags, AuthService.userChangePassword, { name, password }, 'Password updated');
}

async function get(args: readonly string[], flags: Flags): Promise<void> {
  const [name = ''] = exactly(args, 'user get', '<name>');
  const isDetailed = flags.bool('detail');
  const show = isDetailed ? getDetails : getRoles;
  await inFormats(isDetailed ? CHANGE_FORMATS : LIST_FORMATS, () => show(name, flags))(args, flags);
}

async function getRoles(name: string, flags: Flags): Promise<void> {
  const response = await unaryCall(flags, AuthService.userGet, { name }, 'repeatable');
  const roles = response.roles.map((role) => ` ${role}`).join('');
  printResponse(flags, {
    message: [AuthService.userGet.response, response],
    simple: () => print(`User: ${name}\nRoles:${roles}\n`),
  });
}

async function getDetails(name: string, flags: Flags): Promise<void> {
  const { roles } = await unaryCall(flags, AuthService.userGet, { name }, 'repeatable');
  print(`User: ${name}\n`);
  for (const role of roles) {
    print('\n');
    showRole(flags, role, await unaryCall(flags, AuthService.roleGet, { role }, 'repeatable'));
  }
}

async function list(_: readonly string[], flags: Flags): Promise<void> {
  const response = await unaryCall(flags, AuthService.userList, {}, 'repeatable');
  printResponse(flags, {
    message: [AuthService.userList.response, response],
    simple: () => print(response.users.map((name) => `${name}\n`).join('')),
  });
}
