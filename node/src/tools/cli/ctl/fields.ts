// -w fields: one `"Name" : value` line per field (etcdctl: printer_fields.go). With --hex, IDs are
// in hex.
import { formatId } from '../../../foundation/base/index.ts';
import type { Event, KeyValue } from '../../../foundation/wire/gen/kv.ts';
import {
  AlarmType,
  type AlarmResponse,
  type AuthRoleGetResponse,
  type DeleteRangeResponse,
  type HashKVResponse,
  type LeaseTimeToLiveResponse,
  type MemberListResponse,
  type PutResponse,
  type ResponseHeader,
  type StatusResponse,
  type TxnResponse,
} from '../../../foundation/wire/gen/rpc.ts';
import { PermissionType } from '../../../foundation/wire/gen/auth.ts';
import type { LazyRange } from './lazy-range.ts';
import type { Printer } from './printer.ts';
import { quoted } from './quoted.ts';
import { leaseText } from './simple.ts';

/** A function prints lines of which there can be millions. */
export type Lines = readonly (string | ((out: Printer) => void))[];

function field(name: string, value: bigint | number | string | boolean): string {
  return `"${name}" : ${value}`;
}

function idField(name: string, id: bigint, hex: boolean): string {
  return field(name, hex ? formatId(id) : id);
}

export function leaseField(name: string, id: bigint, hex: boolean): string {
  return field(name, hex ? leaseText(id) : id);
}

/** The name of an enum value. */
function nameOf(names: Readonly<Record<string, number>>, value: number): string {
  return Object.entries(names).find(([, number]) => number === value)?.[0] ?? String(value);
}

export const alarmName = (alarm: number): string => nameOf(AlarmType, alarm);

export function headerFields(header: ResponseHeader | undefined, hex: boolean): Lines {
  const { clusterId = 0n, memberId = 0n, revision = 0, raftTerm = 0 } = header ?? {};
  return [
    idField('ClusterID', clusterId, hex),
    idField('MemberID', memberId, hex),
    // Responses unrelated to keys have no revision.
    ...(revision > 0 ? [field('Revision', revision)] : []),
    field('RaftTerm', raftTerm),
  ];
}

function printKeyValue(out: Printer, kv: KeyValue, hex: boolean, prefix: '' | 'Prev'): void {
  const labels = LABELS[prefix];
  out.ascii(labels.key);
  out.quoted(kv.key);
  out.ascii(labels.createRevision);
  out.ascii(String(kv.createRevision));
  out.ascii(labels.modRevision);
  out.ascii(String(kv.modRevision));
  out.ascii(labels.version);
  out.ascii(String(kv.version));
  out.ascii(labels.value);
  out.quoted(kv.value);
  out.ascii(labels.lease);
  out.ascii(hex ? leaseText(kv.lease) : String(kv.lease));
  out.ascii('\n');
}

const labelsOf = (prefix: string) => ({
  key: field(`${prefix}Key`, ''),
  createRevision: `\n${field(`${prefix}CreateRevision`, '')}`,
  modRevision: `\n${field(`${prefix}ModRevision`, '')}`,
  version: `\n${field(`${prefix}Version`, '')}`,
  value: `\n${field(`${prefix}Value`, '')}`,
  lease: `\n${field(`${prefix}Lease`, '')}`,
});
const LABELS = { '': labelsOf(''), Prev: labelsOf('Prev') };

function keyValueFields(kvs: Iterable<KeyValue>, hex: boolean, prefix: '' | 'Prev' = '') {
  return (out: Printer): void => {
    for (const kv of kvs) printKeyValue(out, kv, hex, prefix);
  };
}

export function rangeFields({ header, kvs, more, count }: LazyRange, hex: boolean): Lines {
  return [
    ...headerFields(header, hex),
    keyValueFields(kvs, hex),
    field('More', more),
    field('Count', count),
  ];
}

export function putFields({ header, prevKv }: PutResponse, hex: boolean): Lines {
  return [...headerFields(header, hex), keyValueFields(prevKv ? [prevKv] : [], hex, 'Prev')];
}

export function deleteFields(response: DeleteRangeResponse, hex: boolean): Lines {
  return [
    ...headerFields(response.header, hex),
    field('Deleted', response.deleted),
    keyValueFields(response.prevKvs, hex, 'Prev'),
  ];
}

export function txnFields({ header, succeeded, responses }: TxnResponse, hex: boolean): Lines {
  return [
    ...headerFields(header, hex),
    field('Succeeded', succeeded),
    ...responses.flatMap(({ responseRange, responsePut, responseDeleteRange }) => [
      ...(responseRange ? rangeFields(responseRange, hex) : []),
      ...(responsePut ? putFields(responsePut, hex) : []),
      ...(responseDeleteRange ? deleteFields(responseDeleteRange, hex) : []),
    ]),
  ];
}

export function watchFields(header: ResponseHeader, events: readonly Event[], hex: boolean): Lines {
  const printEvents = (out: Printer): void => {
    for (const { type, kv, prevKv } of events) {
      out.ascii(`${field('Type', type === 0 ? 'PUT' : 'DELETE')}\n`);
      if (prevKv !== undefined) printKeyValue(out, prevKv, hex, 'Prev');
      if (kv !== undefined) printKeyValue(out, kv, hex, '');
    }
  };
  return [...headerFields(header, hex), printEvents];
}

export function timeToLiveFields(response: LeaseTimeToLiveResponse, hex: boolean): Lines {
  const { header, id, ttl, grantedTtl, keys } = response;
  return [
    ...headerFields(header, hex),
    leaseField('ID', id, hex),
    field('TTL', ttl),
    field('GrantedTTL', grantedTtl),
    (out) => {
      for (const key of keys) {
        out.ascii(LABELS[''].key);
        out.quoted(key);
        out.ascii('\n');
      }
    },
  ];
}

export function memberFields({ header, members }: MemberListResponse, hex: boolean): Lines {
  return [
    ...headerFields(header, hex),
    ...members.flatMap((member) => [
      idField('ID', member.id, hex),
      field('Name', quoted(member.name)),
      ...member.peerUrls.map((url) => field('PeerURL', quoted(url))),
      ...member.clientUrls.map((url) => field('ClientURL', quoted(url))),
      field('IsLearner', member.isLearner),
      '',
    ]),
  ];
}

export function statusFields(endpoint: string, status: StatusResponse, hex: boolean): Lines {
  return [
    ...headerFields(status.header, hex),
    field('Version', quoted(status.version)),
    field('StorageVersion', quoted(status.storageVersion)),
    field('DBSize', status.dbSize),
    field('DBSizeInUse', status.dbSizeInUse),
    field('DBSizeQuota', status.dbSizeQuota),
    field('Leader', status.leader),
    field('IsLearner', status.isLearner),
    field('RaftIndex', status.raftIndex),
    field('RaftAppliedIndex', status.raftAppliedIndex),
    field('Errors', `[${status.errors.join(' ')}]`),
    field('Endpoint', quoted(endpoint)),
    field('DowngradeTargetVersion', quoted(status.downgradeInfo?.targetVersion ?? '')),
    field('DowngradeEnabled', status.downgradeInfo?.enabled ?? false),
    '',
  ];
}

export function hashFields(endpoint: string, response: HashKVResponse, hex: boolean): Lines {
  return [
    ...headerFields(response.header, hex),
    field('Endpoint', quoted(endpoint)),
    field('Hash', response.hash),
    field('HashRevision', response.hashRevision),
    '',
  ];
}

export function healthFields(endpoint: string, took: string, error: string): Lines {
  return [
    field('Endpoint', quoted(endpoint)),
    field('Health', error === ''),
    field('Took', took),
    field('Error', error),
    '',
  ];
}

export function alarmFields({ header, alarms }: AlarmResponse, hex: boolean): Lines {
  return [
    ...headerFields(header, hex),
    ...alarms.flatMap(({ memberId, alarm }) => [
      idField('MemberID', memberId, hex),
      field('AlarmType', alarmName(alarm)),
      '',
    ]),
  ];
}

export function roleFields({ header, perm }: AuthRoleGetResponse, hex: boolean): Lines {
  return [
    ...headerFields(header, hex),
    ...perm.flatMap(({ permType, key, rangeEnd }) => [
      // etcdctl prints two spaces in this one field.
      field('PermType', ` ${nameOf(PermissionType, permType)}`),
      field('Key', quoted(key)),
      field('RangeEnd', quoted(rangeEnd)),
    ]),
  ];
}
