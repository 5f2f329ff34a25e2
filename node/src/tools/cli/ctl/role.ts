// role add, delete, get, list, grant-permission and revoke-permission.
import { equalBytes, type KeyRange } from '../../../foundation/base/index.ts';
import { prefixEnd } from '../../../foundation/client/index.ts';
import { PermissionType, type Permission } from '../../../foundation/wire/gen/auth.ts';
import { AuthService, type AuthRoleGetResponse } from '../../../foundation/wire/gen/rpc.ts';
import { exactly, type Command } from '../../terminal/commands.ts';
import { UsageError } from '../../terminal/errors.ts';
import type { Flags } from '../../terminal/flags.ts';
import { escapedFromBytes, bytesFromEscaped } from '../../../foundation/base/escaped-bytes.ts';
import { requireText } from '../../../foundation/platform/process/invocation.ts';
import { CHANGE_FORMATS, changeCommand, makeChange } from './auth-changes.ts';
import { headerFields, roleFields } from './fields.ts';
import { inFormats, printResponse, print } from './format.ts';
import { RANGE_FLAGS, keyRangeOf } from './key-range.ts';
import { quoted } from './quoted.ts';
import { unaryCall } from './session.ts';

export const ROLE_COMMANDS: readonly Command[] = [
  changeCommand({
    name: 'role add',
    parameters: ['<name>'],
    summary: 'Add a role',
    examples: ['binnacle ctl role add reader'],
    method: AuthService.roleAdd,
    request: (name = '') => ({ name }),
    text: (name) => `Role ${name} created`,
  }),
  changeCommand({
    name: 'role delete',
    parameters: ['<name>'],
    summary: 'Delete a role and revoke it from its users',
    examples: ['binnacle ctl role delete reader'],
    method: AuthService.roleDelete,
    request: (role = '') => ({ role }),
    text: (name) => `Role ${name} deleted`,
  }),
  {
    name: 'role get',
    parameters: '<name>',
    summary: 'Print the permissions of a role',
    examples: ['binnacle ctl role get reader'],
    run: inFormats(CHANGE_FORMATS, get),
  },
  {
    name: 'role list',
    summary: 'List all roles',
    examples: ['binnacle ctl role list'],
    run: inFormats(CHANGE_FORMATS, list),
  },
  {
    name: 'role grant-permission',
    takesBytes: true,
    parameters: '<name> <read, write or readwrite> <key> [endkey]',
    summary: 'Grant a role permission to read or write keys',
    examples: ['binnacle ctl role grant-permission reader read /config/ --prefix'],
    flags: RANGE_FLAGS,
    run: inFormats(CHANGE_FORMATS, grant),
  },
  {
    name: 'role revoke-permission',
    takesBytes: true,
    parameters: '<name> <key> [endkey]',
    summary: "Revoke a role's permission on exactly the given key or range",
    examples: ['binnacle ctl role revoke-permission reader /config/ --prefix'],
    flags: RANGE_FLAGS,
    run: inFormats(CHANGE_FORMATS, revoke),
  },
];

async function get(args: readonly string[], flags: Flags): Promise<void> {
  const [role = ''] = exactly(args, 'role get', '<name>');
  showRole(flags, role, await unaryCall(flags, AuthService.roleGet, { role }, 'repeatable'));
}

export function showRole(flags: Flags, name: string, response: AuthRoleGetResponse): void {
  printResponse(flags, {
    message: [AuthService.roleGet.response, response],
    fields: (hex) => roleFields(response, hex),
    simple: () => print(roleText(name, response.perm)),
  });
}

/** The root role has full access regardless of its grants. */
const EVERYTHING: readonly Permission[] = [
  { permType: PermissionType.READWRITE, key: new Uint8Array(), rangeEnd: Uint8Array.of(0) },
];

function roleText(name: string, granted: readonly Permission[]): string {
  const permissions = name === 'root' && granted.length === 0 ? EVERYTHING : granted;
  const to = (type: number): string[] =>
    permissions
      .filter(({ permType }) => permType === type || permType === PermissionType.READWRITE)
      .map((one) => `\t${rangeText(one)}`);
  const read = to(PermissionType.READ);
  const write = to(PermissionType.WRITE);
  return [`Role ${name}`, 'KV Read:', ...read, 'KV Write:', ...write, ''].join('\n');
}

function rangeText({ key, rangeEnd }: KeyRange): string {
  const begin = escapedFromBytes(key);
  if (rangeEnd.length === 0) return begin;
  const isPrefix = key.length > 0 && equalBytes(prefixEnd(key), rangeEnd);
  const range = `[${begin}, ${endText(rangeEnd)}`;
  return isPrefix ? `${range} (prefix ${begin})` : range;
}

const endText = (rangeEnd: Uint8Array): string =>
  equalBytes(rangeEnd, Uint8Array.of(0)) ? '<open ended>' : `${escapedFromBytes(rangeEnd)})`;

async function list(_: readonly string[], flags: Flags): Promise<void> {
  const response = await unaryCall(flags, AuthService.roleList, {}, 'repeatable');
  const { header, roles } = response;
  printResponse(flags, {
    message: [AuthService.roleList.response, response],
    fields: (hex) => [
      ...headerFields(header, hex),
      `"Roles" :${roles.map((role) => ` ${quoted(role)}`).join('')}`,
    ],
    simple: () => print(roles.map((name) => `${name}\n`).join('')),
  });
}

/** Permissions cannot have an empty key, so a range over all keys starts at a zero byte. */
function rangeOf(command: string, args: readonly string[], flags: Flags): KeyRange {
  const range = keyRangeOf(command, args.map(bytesFromEscaped), flags);
  return range.key.length > 0 ? range : { ...range, key: Uint8Array.of(0) };
}

async function grant([name = '', type = '', ...range]: readonly string[], flags: Flags) {
  requireText([name]);
  const permType = { READ: 0, WRITE: 1, READWRITE: 2 }[type.toUpperCase()];
  if (permType === undefined)
    throw new UsageError(`${type} is not a permission; use read, write or readwrite`);
  const perm = { permType, ...rangeOf('role grant-permission', range, flags) };
  await makeChange(flags, AuthService.roleGrantPermission, { name, perm }, `Role ${name} updated`);
}

async function revoke([role = '', ...args]: readonly string[], flags: Flags): Promise<void> {
  requireText([role]);
  const range = rangeOf('role revoke-permission', args, flags);
  const what =
    range.rangeEnd.length === 0
      ? `key ${args[0]}`
      : `range [${args[0]}, ${endText(range.rangeEnd)}`;
  await makeChange(
    flags,
    AuthService.roleRevokePermission,
    { role, ...range },
    `Permission of ${what} is revoked from role ${role}`,
  );
}
