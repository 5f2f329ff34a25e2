// member add, list, promote, remove and update.
import { formatId } from '../../../foundation/base/index.ts';
import {
  ClusterService,
  type Member,
  type MemberAddResponse,
  type ResponseHeader,
} from '../../../foundation/wire/gen/rpc.ts';
import type { Codec, Method } from '../../../foundation/wire/index.ts';
import { exactly, type Command } from '../../terminal/commands.ts';
import { UsageError } from '../../terminal/errors.ts';
import { boolFlag, textFlag, type FlagSpec, type Flags } from '../../terminal/flags.ts';
import { simpleRow } from '../../terminal/table.ts';
import { memberFields } from './fields.ts';
import { inFormats, print, printLines, printResponse, type Views } from './format.ts';
import { memberIdOf } from './ids.ts';
import { messageJson } from './message-json.ts';
import { CONSISTENCY, isSerializable } from './requests.ts';
import { unaryCall } from './session.ts';

const FORMATS = ['json', 'protobuf'] as const;
const PEER_URLS: FlagSpec = textFlag(
  'peer-urls',
  '',
  'URLs that other members use to connect to the member, separated by commas.',
);

export const MEMBER_COMMANDS: readonly Command[] = [
  {
    name: 'member add',
    parameters: '<name>',
    summary: 'Add a member to the cluster and print the settings to start it with',
    examples: ['binnacle ctl member add m4 --learner --peer-urls https://10.0.0.4:2380'],
    flags: [PEER_URLS, boolFlag('learner', 'Add the member as a non-voting learner.')],
    run: inFormats(FORMATS, add),
  },
  {
    name: 'member list',
    summary: 'List the members of the cluster',
    examples: ['binnacle ctl member list -w table'],
    flags: [CONSISTENCY],
    run: inFormats([...FORMATS, 'fields', 'table'], list),
  },
  {
    name: 'member promote',
    parameters: '<memberID>',
    summary: 'Promote a learner to a voting member',
    examples: ['binnacle ctl member promote 8e9e05c52164694d'],
    run: change('member promote', ClusterService.memberPromote, 'promoted in'),
  },
  {
    name: 'member remove',
    parameters: '<memberID>',
    summary: 'Remove a member permanently; its ID cannot rejoin',
    examples: ['binnacle ctl member remove 8e9e05c52164694d'],
    run: change('member remove', ClusterService.memberRemove, 'removed from'),
  },
  {
    name: 'member update',
    parameters: '<memberID>',
    summary: "Update a member's peer URLs",
    examples: ['binnacle ctl member update 8e9e05c52164694d --peer-urls https://10.0.0.5:2380'],
    flags: [PEER_URLS],
    run: change('member update', ClusterService.memberUpdate, 'updated in', peerUrls),
  },
];

async function add(args: readonly string[], flags: Flags): Promise<void> {
  const [name = ''] = exactly(args, 'member add', '<name>');
  const request = { peerUrls: peerUrls(flags), isLearner: flags.bool('learner') };
  const response = await unaryCall(flags, ClusterService.memberAdd, request);
  printResponse(flags, {
    ...views(flags, ClusterService.memberAdd.response, response),
    simple: () => printAdded(name, response),
  });
}

function printAdded(name: string, { member, members, header }: MemberAddResponse): void {
  const asLearner = member?.isLearner ? ' as learner ' : ' ';
  const cluster = members.flatMap((one) =>
    one.peerUrls.map((url) => `${one.id === member?.id ? name : one.name}=${url}`),
  );
  printLines([
    `Member ${formatId(member?.id ?? 0n)} added${asLearner}to cluster ${clusterOf(header)}`,
    '',
    `ETCD_NAME=${JSON.stringify(name)}`,
    `ETCD_INITIAL_CLUSTER=${JSON.stringify(cluster.join(','))}`,
    `ETCD_INITIAL_ADVERTISE_PEER_URLS=${JSON.stringify(member?.peerUrls.join(','))}`,
    'ETCD_INITIAL_CLUSTER_STATE="existing"',
  ]);
}

const clusterOf = (header: ResponseHeader | undefined): string => formatId(header?.clusterId ?? 0n);

async function list(_: readonly string[], flags: Flags): Promise<void> {
  const request = { linearizable: !isSerializable(flags) };
  const response = await unaryCall(flags, ClusterService.memberList, request, 'repeatable');
  const rows = response.members.map((member) => [
    formatId(member.id),
    member.name === '' ? 'unstarted' : 'started',
    member.name,
    member.peerUrls.join(','),
    member.clientUrls.join(','),
    String(member.isLearner),
  ]);
  printResponse(flags, {
    ...views(flags, ClusterService.memberList.response, response),
    fields: (hex) => memberFields(response, hex),
    table: {
      headers: ['ID', 'Status', 'Name', 'Peer Addrs', 'Client Addrs', 'Is Learner'],
      rows,
    },
    simple: () => print(rows.map(simpleRow).join('')),
  });
}

interface Membership {
  readonly header: ResponseHeader | undefined;
  readonly members: readonly Member[];
}

function change<Response extends Membership>(
  name: string,
  method: Method<{ id: bigint; peerUrls?: string[] }, Response>,
  what: string,
  urlsOf?: (flags: Flags) => string[],
): Command['run'] {
  return inFormats(FORMATS, async (args, flags) => {
    const id = memberIdOf(exactly(args, name, '<memberID>')[0] ?? '');
    const request = urlsOf === undefined ? { id } : { id, peerUrls: urlsOf(flags) };
    const response = await unaryCall(flags, method, request);
    printResponse(flags, {
      ...views(flags, method.response, response),
      simple: () => print(`Member ${formatId(id)} ${what} cluster ${clusterOf(response.header)}\n`),
    });
  });
}

/** etcdctl prints hex IDs in JSON only for these commands. */
function views<Response extends Membership>(
  flags: Flags,
  codec: Codec<Response>,
  response: Response,
): Pick<Views<Response>, 'message' | 'json'> {
  const json = () => {
    const object = messageJson(codec, response);
    return flags.bool('hex') ? withHexIds(object) : object;
  };
  return { message: [codec, response], json };
}

const IDS: readonly string[] = ['cluster_id', 'member_id', 'ID'];

function withHexIds(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value;
  if (Symbol.iterator in value) return Array.from(value as Iterable<unknown>, withHexIds);
  const fields = Object.entries(value).map(([name, field]) => [
    name,
    IDS.includes(name) && typeof field === 'bigint' ? formatId(field) : withHexIds(field),
  ]);
  return Object.fromEntries(fields);
}

function peerUrls(flags: Flags): string[] {
  const urls = flags.list('peer-urls');
  if (urls.length === 0)
    throw new UsageError(
      '--peer-urls is required; set it to the URLs at which the other members reach this one',
    );
  return urls;
}
