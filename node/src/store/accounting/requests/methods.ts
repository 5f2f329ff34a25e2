// Classifies API methods and gives each the verb used in audit policies and records.
import type { Registration } from '../../api/index.ts';
import { isReadOnly, type KeyOperation } from '../../apply/index.ts';
import type { TxnRequest } from '../../../foundation/wire/gen/rpc.ts';
import { reducerOf } from './operations.ts';

/** Methods whose verb is not derived from their name. */
const VERBS: Readonly<Record<string, string>> = {
  'KV/Range': 'get',
  'KV/RangeStream': 'get',
  'KV/DeleteRange': 'delete',
  'Usage/Report': 'usage',
  'Archive/ReadLog': 'archive',
  'Archive/Report': 'archive',
  'Archive/Status': 'status',
  'Archive/Origin': 'status',
  'Migration/Finalize': 'migrate',
  'Health/Check': 'health',
  'Health/List': 'health',
  'Health/Watch': 'health',
};

/** Verbs that change nothing and expose at most some keys or settings. */
const READING = new Set([
  'get',
  'watch',
  'leader',
  'observe',
  'health',
  'usage',
  'member-list',
  'status',
  'lease-keep-alive',
  'lease-time-to-live',
  'lease-leases',
  'hash',
  'hash-kv',
  'auth-status',
  'user-get',
  'user-list',
  'role-get',
  'role-list',
]);

/** @param path `/etcdserverpb.KV/Put` */
export function verbOf(path: string): string {
  const name = path.slice(path.lastIndexOf('.') + 1);
  const method = name.slice(name.indexOf('/') + 1);
  return VERBS[name] ?? method.replaceAll(/([a-z])([A-Z])/g, '$1-$2').toLowerCase();
}

export interface ApiMethod {
  readonly registration: Registration;
  readonly verb: string;
  /** Whether the method is always read-only. */
  readonly isReading: boolean;
  /** Undefined for a method without keys. */
  readonly operationsOf: ((message: unknown) => KeyOperation[]) | undefined;
  /** Whether the request may change keys or settings. */
  changes(message: unknown): boolean;
}

export function methodOf(registration: Registration): ApiMethod {
  const verb = verbOf(registration.path);
  const isReading = READING.has(verb);
  return {
    registration,
    verb,
    isReading,
    operationsOf: reducerOf(verb),
    changes: (message) => !(isReading || (verb === 'txn' && isReadOnly(message as TxnRequest))),
  };
}
