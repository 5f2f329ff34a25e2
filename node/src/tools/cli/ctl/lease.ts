// lease grant, revoke, timetolive, list and keep-alive.
import { messageOf } from '../../../foundation/base/index.ts';
import {
  LeaseService,
  ResponseHeader,
  type LeaseKeepAliveResponse,
  type LeaseTimeToLiveResponse,
} from '../../../foundation/wire/gen/rpc.ts';
import { exactly, type Command } from '../../terminal/commands.ts';
import { EXIT_BAD_CONNECTION, ExitError, UsageError } from '../../terminal/errors.ts';
import { boolFlag, type Flags } from '../../terminal/flags.ts';
import { headerFields, leaseField, timeToLiveFields, type Lines } from './fields.ts';
import { formatOf, inFormats, print, printLines, printResponse } from './format.ts';
import { leaseIdOf } from './ids.ts';
import { stopRequest } from './interruption.ts';
import { headerJson } from './message-json.ts';
import type { Printer } from './printer.ts';
import { renew, renewals } from './renewal.ts';
import { unaryCall, withTransport } from './session.ts';
import { leaseText } from './simple.ts';

const FORMATS = ['json', 'fields', 'protobuf'] as const;

/** etcdctl's protobuf output contains only the header, except for revoke. */
const headerMessage = (header = ResponseHeader.create()) => [ResponseHeader, header] as const;

export const LEASE_COMMANDS: readonly Command[] = [
  {
    name: 'lease grant',
    parameters: '<ttl>',
    summary: 'Create a lease with a TTL in seconds',
    examples: ['binnacle ctl lease grant 60'],
    run: inFormats(FORMATS, grant),
  },
  {
    name: 'lease revoke',
    parameters: '<leaseID>',
    summary: 'Revoke a lease and delete its keys',
    examples: ['binnacle ctl lease revoke 694d77aa9e38260f'],
    run: inFormats(FORMATS, revoke),
  },
  {
    name: 'lease timetolive',
    parameters: '<leaseID>',
    summary: 'Print the remaining TTL of a lease',
    examples: ['binnacle ctl lease timetolive 694d77aa9e38260f --keys'],
    flags: [boolFlag('keys', 'Also print the keys attached to the lease.')],
    run: inFormats(FORMATS, timeToLive),
  },
  {
    name: 'lease list',
    summary: 'Print the IDs of the leases that exist',
    examples: ['binnacle ctl lease list'],
    run: inFormats(FORMATS, list),
  },
  {
    name: 'lease keep-alive',
    parameters: '<leaseID>',
    summary: 'Keep a lease alive until interrupted',
    examples: ['binnacle ctl lease keep-alive 694d77aa9e38260f'],
    flags: [boolFlag('once', 'Renew the lease once and exit.')],
    run: inFormats(FORMATS, keepAlive),
  },
];

async function grant(args: readonly string[], flags: Flags): Promise<void> {
  const [text = ''] = exactly(args, 'lease grant', '<ttl>');
  if (!/^[+-]?\d+$/.test(text))
    throw new UsageError(
      `invalid TTL ${JSON.stringify(text)}: it must be a whole number of seconds`,
    );
  const response = await unaryCall(flags, LeaseService.leaseGrant, { ttl: Number(text) }).catch(
    failedTo('grant'),
  );
  const { header, id, ttl, error } = response;
  printResponse(flags, {
    message: headerMessage(header),
    json: () => ({ ...headerJson(header), ID: id, TTL: ttl, Error: error }),
    fields: (hex) => renewalFields(response, hex),
    simple: () => print(`lease ${leaseText(id)} granted with TTL(${ttl}s)\n`),
  });
}

function renewalFields({ header, id, ttl }: LeaseKeepAliveResponse, hex: boolean): Lines {
  return [...headerFields(header, hex), leaseField('ID', id, hex), `"TTL" : ${ttl}`];
}

async function revoke(args: readonly string[], flags: Flags): Promise<void> {
  const id = leaseIdOf(exactly(args, 'lease revoke', '<leaseID>')[0] ?? '');
  const response = await unaryCall(flags, LeaseService.leaseRevoke, { id }).catch(
    failedTo('revoke'),
  );
  printResponse(flags, {
    message: [LeaseService.leaseRevoke.response, response],
    fields: (hex) => headerFields(response.header, hex),
    simple: () => print(`lease ${leaseText(id)} revoked\n`),
  });
}

async function timeToLive(args: readonly string[], flags: Flags): Promise<void> {
  const id = leaseIdOf(exactly(args, 'lease timetolive', '<leaseID>')[0] ?? '');
  const keys = flags.bool('keys');
  const response = await unaryCall(
    flags,
    LeaseService.leaseTimeToLive,
    { id, keys },
    'repeatable',
  ).catch(notReached);
  printResponse(flags, {
    message: headerMessage(response.header),
    json: () => ({
      ...headerJson(response.header),
      id: response.id,
      ttl: response.ttl,
      'granted-ttl': response.grantedTtl,
      keys: response.keys.length > 0 ? response.keys : null,
    }),
    fields: (hex) => timeToLiveFields(response, hex),
    simple: (out) => printTimeToLive(out, response, keys),
  });
}

function printTimeToLive(out: Printer, response: LeaseTimeToLiveResponse, withKeys: boolean): void {
  const { id, ttl, grantedTtl, keys } = response;
  const lease = `lease ${leaseText(id)}`;
  if (grantedTtl === 0 && ttl === -1) return out.ascii(`${lease} already expired\n`);
  out.ascii(`${lease} granted with TTL(${grantedTtl}s), remaining(${ttl}s)`);
  if (!withKeys) return out.ascii('\n');
  out.ascii(', attached keys([');
  keys.forEach((key, index) => {
    if (index > 0) out.ascii(' ');
    out.raw(key);
  });
  out.ascii('])\n');
}

async function list(_: readonly string[], flags: Flags): Promise<void> {
  const { header, leases } = await unaryCall(
    flags,
    LeaseService.leaseLeases,
    {},
    'repeatable',
  ).catch(notReached);
  printResponse(flags, {
    message: headerMessage(header),
    json: () => ({ ...headerJson(header), leases }),
    fields: (hex) => [
      ...headerFields(header, hex),
      ...leases.map(({ id }) => leaseField('ID', id, hex)),
    ],
    simple: () =>
      printLines([`found ${leases.length} leases`, ...leases.map(({ id }) => leaseText(id))]),
  });
}

async function keepAlive(args: readonly string[], flags: Flags): Promise<void> {
  const id = leaseIdOf(exactly(args, 'lease keep-alive', '<leaseID>')[0] ?? '');
  const tell = (response: LeaseKeepAliveResponse): void =>
    printResponse(flags, {
      message: headerMessage(response.header),
      json: () => ({ ...headerJson(response.header), ID: id, TTL: response.ttl }),
      fields: (hex) => renewalFields(response, hex),
      simple: () => print(`lease ${leaseText(id)} keepalived with TTL(${response.ttl})\n`),
    });
  await withTransport(flags, async (transport) => {
    if (flags.bool('once')) {
      tell(await renew(transport, id).catch(notReached));
      return;
    }
    const signal = stopRequest();
    for await (const response of renewals(transport, id, signal)) tell(response);
    if (!signal.aborted && formatOf(flags) === 'simple')
      print(`lease ${leaseText(id)} expired or revoked.\n`);
  });
}

const failedTo =
  (what: string) =>
  (error: unknown): never => {
    const reason = messageOf(error);
    throw new Error(`failed to ${what} lease (${reason})`, { cause: error });
  };

function notReached(error: unknown): never {
  throw new ExitError(EXIT_BAD_CONNECTION, messageOf(error));
}
