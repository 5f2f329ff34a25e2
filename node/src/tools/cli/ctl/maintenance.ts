// snapshot save, defrag, alarm and move-leader.
import { openSync } from 'node:fs';
import { rename, rm } from 'node:fs/promises';
import {
  durationText,
  formatId,
  messageOf,
  writeStream,
  EtcdError,
  StatusError,
} from '../../../foundation/base/index.ts';
import type { Client } from '../../../foundation/client/index.ts';
import type { Transport } from '../../../foundation/client/transport.ts';
import {
  AlarmAction,
  MaintenanceService,
  type AlarmMember,
} from '../../../foundation/wire/gen/rpc.ts';
import { exactly, type Command } from '../../terminal/commands.ts';
import {
  EXIT_ERROR,
  EXIT_INTERRUPTED,
  ExitError,
  UsageError,
  failureText,
} from '../../terminal/errors.ts';
import type { Flags } from '../../terminal/flags.ts';
import { withProgress } from '../../terminal/progress.ts';
import { CLUSTER, chosenEndpoints } from './endpoint.ts';
import { alarmFields, alarmName } from './fields.ts';
import { inFormats, printResponse, print } from './format.ts';
import { memberIdOf } from './ids.ts';
import { unaryCall, endpointsOf, withClient, withTransport } from './session.ts';
import { hasEtcdName } from '../../../foundation/platform/process/identity.ts';
import { RealFile } from '../../../foundation/platform/real-file.ts';

const MESSAGE_FORMATS = ['json', 'protobuf'] as const;
const ALARM_FORMATS = [...MESSAGE_FORMATS, 'fields'] as const;

export const MAINTENANCE_COMMANDS: readonly Command[] = [
  {
    name: 'snapshot save',
    parameters: '<filename>',
    summary: "Save a snapshot of a member's database to a file",
    examples: ['binnacle ctl snapshot save snapshot.db'],
    run: saveSnapshot,
  },
  {
    name: 'defrag',
    summary: 'Defragment the database of each endpoint to reclaim unused space',
    examples: ['binnacle ctl defrag --cluster'],
    flags: [CLUSTER],
    run: defragment,
  },
  {
    name: 'alarm list',
    summary: 'List all alarms',
    examples: ['binnacle ctl alarm list'],
    run: inFormats(ALARM_FORMATS, (_, flags) => alarms('list', flags)),
  },
  {
    name: 'alarm disarm',
    summary: 'Disarm all alarms',
    examples: ['binnacle ctl alarm disarm'],
    run: inFormats(ALARM_FORMATS, (_, flags) => alarms('disarm', flags)),
  },
  {
    name: 'move-leader',
    parameters: '<memberID>',
    summary: 'Transfer leadership to another member',
    examples: ['binnacle ctl move-leader 8e9e05c52164694d'],
    run: inFormats(MESSAGE_FORMATS, moveLeader),
  },
];

async function saveSnapshot(args: readonly string[], flags: Flags): Promise<void> {
  const [path = ''] = exactly(args, 'snapshot save', '<filename>');
  const endpoints = await endpointsOf(flags);
  if (endpoints.length > 1 && flags.isGiven('endpoints'))
    throw new UsageError('a snapshot is read from one member; give --endpoints a single URL');
  const endpoint = await firstReachable(flags, endpoints);
  const work = async (client: Client): Promise<string> => {
    const { storageVersion, dbSize } = await client.maintenance.status(endpoint);
    // No timeout applies unless the user sets one.
    const timeoutMs = flags.isGiven('command-timeout')
      ? flags.durationMs('command-timeout')
      : Infinity;
    await download(client, path, timeoutMs, dbSize).catch((error: unknown) => {
      throw new ExitError(EXIT_INTERRUPTED, messageOf(error));
    });
    return storageVersion;
  };
  const version = await withClient(flags, work, [endpoint]).catch((error: unknown) => {
    const isFromServer = error instanceof StatusError || error instanceof EtcdError;
    throw isFromServer && hasEtcdName() ? new ExitError(EXIT_INTERRUPTED, error.message) : error;
  });
  print(`Snapshot saved at ${path}\nServer version ${version}\n`);
}

/** For a local cluster found in the working directory, any member will do. */
async function firstReachable(flags: Flags, endpoints: readonly string[]): Promise<string> {
  const [first = ''] = endpoints;
  if (endpoints.length === 1) return first;
  const asked = endpoints.map((endpoint) =>
    withClient(flags, ({ maintenance }) => maintenance.status(endpoint), [endpoint]).then(
      () => endpoint,
    ),
  );
  return Promise.any(asked).catch(() => first);
}

/** Writes the file atomically. */
async function download(
  client: Client,
  path: string,
  timeoutMs: number,
  expectedBytes: number,
): Promise<void> {
  const part = `${path}.part`;
  const file = new RealFile(part, openSync(part, 'w', 0o600));
  try {
    try {
      const content = client.maintenance.snapshot({ timeoutMs });
      await writeStream(file, withProgress(content, { title: path, totalBytes: expectedBytes }));
      await file.datasync();
    } finally {
      await file.close();
    }
    await rename(part, path);
  } catch (error) {
    await rm(part, { force: true });
    throw error;
  }
}

async function defragment(_: readonly string[], flags: Flags): Promise<void> {
  for (const endpoint of await chosenEndpoints(flags)) {
    const startedMs = performance.now();
    const took = (): string => `took ${durationText(performance.now() - startedMs)}`;
    const work = async ({ maintenance }: Client): Promise<void> => {
      // Defragmentation has no timeout, so first check that the member is reachable.
      await maintenance.status(endpoint);
      await maintenance.defragment(endpoint);
    };
    try {
      await withClient(flags, work, [endpoint]);
      print(`Finished defragmenting etcd member[${endpoint}]. ${took()}\n`);
    } catch (error) {
      const reason = failureText(error);
      process.stderr.write(
        `Failed to defragment etcd member[${endpoint}]. ${took()}. (${reason})\n`,
      );
      process.exitCode = EXIT_ERROR;
    }
  }
}

async function alarms(action: 'list' | 'disarm', flags: Flags): Promise<void> {
  const method = MaintenanceService.alarm;
  const response = await unaryCall(flags, method, { action: AlarmAction.GET }, 'repeatable');
  if (action === 'disarm') {
    const ended: AlarmMember[] = [];
    for (const alarm of response.alarms) {
      const request = { action: AlarmAction.DEACTIVATE, ...alarm };
      ended.push(...(await unaryCall(flags, method, request, 'repeatable')).alarms);
    }
    response.alarms = ended;
  }
  printResponse(flags, {
    message: [method.response, response],
    fields: (hex) => alarmFields(response, hex),
    simple: () => {
      for (const { memberId, alarm } of response.alarms)
        print(`memberID:${memberId} alarm:${alarmName(alarm)}\n`);
    },
  });
}

async function moveLeader(args: readonly string[], flags: Flags): Promise<void> {
  const targetId = memberIdOf(exactly(args, 'move-leader', '<memberID>')[0] ?? '');
  const method = MaintenanceService.moveLeader;
  await withTransport(flags, async (transport) => {
    const { endpoint, leader } = await findLeader(transport);
    const response = await transport.unary(method, { targetId }, { endpoint, retry: 'once' });
    printResponse(flags, {
      message: [method.response, response],
      simple: () =>
        print(`Leadership transferred from ${formatId(leader)} to ${formatId(targetId)}\n`),
    });
  });
}

/** Searches the given endpoints, some of which may be down. */
async function findLeader(transport: Transport): Promise<{ endpoint: string; leader: bigint }> {
  const endpoints = transport.pool.urls;
  const problems: string[] = [];
  for (const endpoint of endpoints) {
    try {
      const call = { endpoint, retry: 'once' } as const;
      const { header, leader } = await transport.unary(MaintenanceService.status, {}, call);
      if (leader !== 0n && header?.memberId === leader) return { endpoint, leader };
    } catch (error) {
      problems.push(`; ${endpoint}: ${messageOf(error)}`);
    }
  }
  throw new UsageError(`no leader endpoint given at [${endpoints.join(' ')}]${problems.join('')}`);
}
