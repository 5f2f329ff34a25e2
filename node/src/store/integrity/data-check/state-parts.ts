// Defines the content of the parts that have no revisions, such as leases and users. Each is
// reduced to what a client can observe, in a form that does not depend on the program that stored
// it.
import { memberFromJson } from '../../apply/index.ts';
import { latin1FromBytes, textFromUtf8, utf8FromText } from '../../../foundation/base/index.ts';
import { decode, encode } from '../../../foundation/wire/index.ts';
import { PermissionType, Role, User } from '../../../foundation/wire/gen/auth.ts';
import { Lease } from '../../../foundation/wire/gen/lease.ts';
import type { StatePart } from './parts.ts';

/**
 * A member raises short TTLs to a minimum that depends on its election timeout. This is the highest
 * possible minimum, so all TTLs below it are hashed as equal.
 */
const MAX_MIN_TTL_SECONDS = 75;
/** The version, cost and salt at the start of a bcrypt hash. */
const SALT_BYTES = 29;

/** Returns the bytes of a value that are hashed, or undefined to skip the record. */
export type Select = (value: Uint8Array, key: Uint8Array) => Uint8Array | undefined;

const json = (value: unknown): Uint8Array => utf8FromText(JSON.stringify(value));

/** Omits the remaining TTL, which is stored only with some flags. */
const leaseFields: Select = (value) => {
  const { id, ttl } = decode(Lease, value);
  return encode(Lease, Lease.create({ id, ttl: Math.max(ttl, MAX_MIN_TTL_SECONDS) }));
};

/** A setting that was never stored equals one that is zero. */
const unlessZero: Select = (value) => (value.some((byte) => byte !== 0) ? value : undefined);

const userFields: Select = (value) => {
  const { name, roles, options } = decode(User, value);
  return json([latin1FromBytes(name), roles.toSorted(), options?.noPassword === true]);
};

/** etcd orders permissions with the same key unpredictably, and may then store one twice. */
const roleFields: Select = (value) => {
  const { name, keyPermission } = decode(Role, value);
  const { READ, WRITE, READWRITE } = PermissionType;
  const grants = keyPermission.flatMap(({ permType, key, rangeEnd }) =>
    (permType === READWRITE ? [READ, WRITE] : [permType]).map((type) =>
      JSON.stringify([latin1FromBytes(key), latin1FromBytes(rangeEnd), type]),
    ),
  );
  return json([latin1FromBytes(name), [...new Set(grants)].sort()]);
};

/** The ID is the record's key. */
const memberFields: Select = (value) => {
  const { name, peerUrls, clientUrls, isLearner } = memberFromJson(textFromUtf8(value) ?? '');
  return json([name, peerUrls.toSorted(), clientUrls.toSorted(), isLearner]);
};

export const BUCKETS: Readonly<Record<StatePart['name'], Readonly<Record<string, Select>>>> = {
  revision: {},
  compaction: {},
  leases: { lease: leaseFields },
  permissions: { auth: unlessZero, authUsers: userFields, authRoles: roleFields },
  passwords: { authUsers: (value) => decode(User, value).password },
  members: { members: memberFields },
  alarms: { alarm: (value) => value },
};

/** Up to etcd 3.4, each member hashed a password with its own salt. */
export const passwordSalt: Select = (value) => decode(User, value).password.subarray(0, SALT_BYTES);
