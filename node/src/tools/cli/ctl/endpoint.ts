// endpoint status, health and hashkv.
import {
  durationText,
  formatId,
  isEtcdError,
  printable,
  sizeText,
} from '../../../foundation/base/index.ts';
import type { Transport } from '../../../foundation/client/transport.ts';
import {
  ClusterService,
  KVService,
  MaintenanceService,
  type StatusResponse,
} from '../../../foundation/wire/gen/rpc.ts';
import type { Method } from '../../../foundation/wire/index.ts';
import type { Command } from '../../terminal/commands.ts';
import { boolFlag, intFlag, type Flags } from '../../terminal/flags.ts';
import { simpleRow } from '../../terminal/table.ts';
import { alarmName, hashFields, healthFields, statusFields } from './fields.ts';
import { inFormats, printResponse, print } from './format.ts';
import { messageJson } from './message-json.ts';
import { unaryCall, endpointsOf, loginOnce, withTransport } from './session.ts';
import { failureText } from '../../terminal/errors.ts';

const FORMATS = ['json', 'fields', 'table'] as const;

export const CLUSTER = boolFlag(
  'cluster',
  'Use the client URLs of all members instead of --endpoints.',
);

export const ENDPOINT_COMMANDS: readonly Command[] = [
  {
    name: 'endpoint status',
    summary: 'Print the status of each endpoint',
    examples: ['binnacle ctl endpoint status --cluster -w table'],
    flags: [CLUSTER],
    run: inFormats(FORMATS, status),
  },
  {
    name: 'endpoint health',
    summary: 'Check the health of each endpoint',
    examples: ['binnacle ctl endpoint health --cluster'],
    flags: [CLUSTER],
    run: inFormats(FORMATS, health),
  },
  {
    name: 'endpoint hashkv',
    summary: 'Print the hash of the key-value history of each endpoint',
    examples: ['binnacle ctl endpoint hashkv --cluster'],
    flags: [CLUSTER, intFlag('rev', '0', 'Highest revision to hash. 0 means the latest revision.')],
    run: inFormats(FORMATS, hashKv),
  },
];

/** The given endpoints or, with --cluster, those of all members. */
export async function chosenEndpoints(flags: Flags): Promise<string[]> {
  if (!flags.bool('cluster')) return endpointsOf(flags);
  // A member without a leader can still list the other members.
  const { members } = await unaryCall(flags, ClusterService.memberList, {}, 'repeatable');
  return [...new Set(members.flatMap((member) => member.clientUrls))];
}

/** Queries every endpoint. Failures are printed and set the exit code, but do not stop the loop. */
async function queryAll<Request, Response>(
  flags: Flags,
  what: string,
  method: Method<Request, Response>,
  request: Partial<Request>,
) {
  const responses: { endpoint: string; response: Response }[] = [];
  for (const endpoint of await chosenEndpoints(flags)) {
    try {
      const call = (transport: Transport) => query(transport, method, request);
      responses.push({ endpoint, response: await withTransport(flags, call, [endpoint]) });
    } catch (error) {
      process.stderr.write(
        `${printable(`Failed to ${what} of endpoint ${endpoint} (${failureText(error)})`)}\n`,
      );
      process.exitCode = 1;
    }
  }
  return responses;
}

function query<Request, Response>(
  transport: Transport,
  method: Method<Request, Response>,
  request: Partial<Request>,
): Promise<Response> {
  return transport.unary(method, method.request.create(request), { retry: 'repeatable' });
}

async function status(_: readonly string[], flags: Flags): Promise<void> {
  const method = MaintenanceService.status;
  const responses = await queryAll(flags, 'get the status', method, {});
  const rows = responses.map(({ endpoint, response }) => statusRow(endpoint, response));
  printResponse(flags, {
    table: { headers: STATUS_HEADERS, rows },
    json: () =>
      responses.map(({ endpoint, response }) => ({
        Endpoint: endpoint,
        Status: messageJson(method.response, response),
      })),
    fields: (hex) =>
      responses.flatMap(({ endpoint, response }) => statusFields(endpoint, response, hex)),
    simple: () => print(rows.map(simpleRow).join('')),
  });
}

const STATUS_HEADERS = [
  'endpoint',
  'ID',
  'version',
  'storage version',
  'db size',
  'in use',
  'percentage not in use',
  'quota',
  'is leader',
  'is learner',
  'raft term',
  'raft index',
  'raft applied index',
  'errors',
  'downgrade target version',
  'downgrade enabled',
];

function statusRow(endpoint: string, status: StatusResponse): string[] {
  const { dbSize, dbSizeInUse } = status;
  const memberId = status.header?.memberId ?? 0n;
  const notInUse = dbSize === 0 ? 0 : 100 - Math.floor((dbSizeInUse * 100) / dbSize);
  return [
    endpoint,
    formatId(memberId),
    status.version,
    status.storageVersion,
    sizeText(dbSize),
    sizeText(dbSizeInUse),
    `${notInUse}%`,
    sizeText(Math.max(0, status.dbSizeQuota)),
    String(status.leader === memberId),
    String(status.isLearner),
    String(status.raftTerm),
    String(status.raftIndex),
    String(status.raftAppliedIndex),
    status.errors.join(', '),
    status.downgradeInfo?.targetVersion ?? '',
    String(status.downgradeInfo?.enabled ?? false),
  ];
}

interface Health {
  readonly endpoint: string;
  readonly took: string;
  /** Empty if the endpoint is healthy. */
  readonly error: string;
}

async function health(_: readonly string[], flags: Flags): Promise<void> {
  const endpoints = await chosenEndpoints(flags);
  await loginOnce(flags); // so that the password prompt is not counted as latency
  const results = await Promise.all(endpoints.map((endpoint) => healthOf(flags, endpoint)));
  printResponse(flags, {
    table: {
      headers: ['endpoint', 'health', 'took', 'error'],
      rows: results.map(({ endpoint, took, error }) => [
        endpoint,
        String(error === ''),
        took,
        error,
      ]),
    },
    json: () =>
      results.map(({ endpoint, took, error }) => ({
        endpoint,
        health: error === '',
        took,
        ...(error && { error }),
      })),
    fields: () =>
      results.flatMap(({ endpoint, took, error }) => healthFields(endpoint, took, error)),
    simple: () => results.forEach(printHealth),
  });
  if (results.some(({ error }) => error !== '')) throw new Error('unhealthy cluster');
}

function printHealth({ endpoint, took, error }: Health): void {
  if (error === '')
    print(`${endpoint} is healthy: successfully committed proposal: took = ${took}\n`);
  else
    process.stderr.write(
      `${printable(`${endpoint} is unhealthy: failed to commit proposal: ${error}`)}\n`,
    );
}

/** A member is healthy if it serves a linearizable read and has no alarms. */
async function healthOf(flags: Flags, endpoint: string): Promise<Health> {
  const startedMs = performance.now();
  let took = '';
  const probe = async (transport: Transport): Promise<Health> => {
    const key = Buffer.from('health');
    await query(transport, KVService.range, { key }).catch((error: unknown) => {
      // A permission error shows that the member is working.
      if (!isEtcdError(error, 'PermissionDenied')) throw error;
    });
    took = durationText(performance.now() - startedMs);
    const { alarms } = await query(transport, MaintenanceService.alarm, {});
    const kinds = alarms.map(({ alarm }) => alarmName(alarm));
    const error = kinds.length === 0 ? '' : `Active Alarm(s): ${kinds.join(' ')}`;
    return { endpoint, took, error };
  };
  try {
    return await withTransport(flags, probe, [endpoint]);
  } catch (error) {
    took ||= durationText(performance.now() - startedMs);
    return { endpoint, took, error: failureText(error) };
  }
}

async function hashKv(_: readonly string[], flags: Flags): Promise<void> {
  const method = MaintenanceService.hashKV;
  const request = { revision: flags.number('rev') };
  const responses = await queryAll(flags, 'get the hash', method, request);
  const rows = responses.map(({ endpoint, response }) => [
    endpoint,
    String(response.hash),
    String(response.hashRevision),
  ]);
  printResponse(flags, {
    table: { headers: ['endpoint', 'hash', 'hash revision'], rows },
    json: () =>
      responses.map(({ endpoint, response }) => ({
        Endpoint: endpoint,
        HashKV: messageJson(method.response, response),
      })),
    fields: (hex) =>
      responses.flatMap(({ endpoint, response }) => hashFields(endpoint, response, hex)),
    simple: () => print(rows.map(simpleRow).join('')),
  });
}
