// The storage schema version in a database, which etcdutl reads and a downgrade lowers.
import { textFromUtf8, utf8FromText } from '../../foundation/base/index.ts';
import type { RecordBucket } from '../storage/index.ts';

const KEY = utf8FromText('storageVersion');
/**
 * Precedes the version of a cluster that has stepped down. Servers without the step-down, such as
 * etcd, would serve its clients again, but they do not start on data of a later version.
 */
const FENCE = '99.0.0-stepped-down+';

/** Empty if the database has none. */
export const readStorageVersion = (meta: RecordBucket): string => stored(meta).replace(FENCE, '');

/** '' removes it. */
export function writeStorageVersion(meta: RecordBucket, version: string): void {
  store(meta, stored(meta).startsWith(FENCE) ? FENCE + version : version);
}

export function fenceOlderServers(meta: RecordBucket): void {
  store(meta, FENCE + readStorageVersion(meta));
}

export function admitOlderServers(meta: RecordBucket): void {
  store(meta, readStorageVersion(meta));
}

function stored(meta: RecordBucket): string {
  const bytes = meta.get(KEY);
  return (bytes && textFromUtf8(bytes)) ?? '';
}

function store(meta: RecordBucket, text: string): void {
  if (text === '') meta.delete(KEY);
  else meta.put(KEY, utf8FromText(text));
}
