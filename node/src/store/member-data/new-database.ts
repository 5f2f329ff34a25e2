// Initializes a database the way etcd does on first start.
import { utf8FromText } from '../../foundation/base/index.ts';
import type { Backend } from '../storage/index.ts';

/** All of etcd's buckets must exist, because the backend hash includes their names. */
const BUCKETS = [
  'key',
  'meta',
  'lease',
  'alarm',
  'cluster',
  'members',
  'members_removed',
  'auth',
  'authUsers',
  'authRoles',
];

const AUTH_REVISION_KEY = utf8FromText('authRevision');
const FIRST_AUTH_REVISION = new Uint8Array([0, 0, 0, 0, 0, 0, 0, 1]);

export function prepareDatabase(backend: Backend): void {
  for (const bucket of BUCKETS) backend.createBucket(bucket);
  const auth = backend.bucket('auth');
  if (auth.get(AUTH_REVISION_KEY) === undefined) auth.put(AUTH_REVISION_KEY, FIRST_AUTH_REVISION);
}
