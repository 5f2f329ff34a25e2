// JSON from gateway clients, peers, Kubernetes and backups is either rejected with a deliberate
// error or survives a round trip.
import { concatBytes } from '../../../node/src/foundation/base/bytes.ts';
import { EtcdError } from '../../../node/src/foundation/base/errors.ts';
import {
  bytesFromMemberChange,
  jsonFromMembers,
  memberChangeFromBytes,
  membersFromJson,
  promotionError,
} from '../../../node/src/store/apply/member-json.ts';
import { BackupError } from '../../../node/src/operations/backup/errors.ts';
import {
  backupOf,
  manifestText,
  parseManifest,
} from '../../../node/src/operations/backup/manifest.ts';
import { errorFromResponse } from '../../../node/src/operations/kubernetes/errors.ts';
import {
  KitFileError,
  parseKitFile,
} from '../../../node/src/operations/cluster-config/kit-reader.ts';
import { parseTlsPolicy } from '../../../node/src/store/server-flags/tls-policy.ts';
import { parseReport } from '../../../node/src/operations/rotation/gates.ts';
import { parsePolicy, writePolicy } from '../../../node/src/operations/rotation/policy.ts';
import {
  decodeMembership,
  encodeMembership,
} from '../../../node/src/operations/pod/membership-json.ts';
import { parseRecord } from '../../../node/src/operations/kubernetes/cluster-record.ts';
import {
  jsonFromPeerReport,
  peerReportFromJson,
} from '../../../node/src/store/integrity/stale-disk-check/peer-report-json.ts';
import { messageFromJson, parseJson } from '../../../node/src/foundation/wire/json/from-json.ts';
import { jsonFromMessage } from '../../../node/src/foundation/wire/json/to-json.ts';
import type { Target } from '../engine/target.ts';
import { mutateJson } from '../support/json-mutator.ts';
import { expectSame, expectThat } from './input.ts';

const MANIFEST = '20260101T000000Z-abcdef.json';

interface Reader {
  readonly name: string;
  /** Parses a text. If the value can be serialized, also returns the text to parse again. */
  readonly read: (text: string) => { value: unknown; written: string | undefined };
  readonly seed: unknown;
  /** The expected error class. By default, any deliberate error is accepted. */
  readonly refusal?: new (...args: never[]) => Error;
}

function reader<T>(
  name: string,
  seed: unknown,
  parse: (text: string) => T,
  write?: (value: T) => string,
  refusal?: Reader['refusal'],
): Reader {
  const read: Reader['read'] = (text) => {
    const value = parse(text);
    return { value, written: value === undefined ? undefined : write?.(value) };
  };
  return { name, read, seed, ...(refusal !== undefined && { refusal }) };
}

const MEMBER = { id: 5, peerURLs: ['http://a:2380'], name: 'm', clientURLs: ['http://a:2379'] };
const TESTIMONY = {
  from: 'a1',
  term: 3,
  last: { term: 3, index: 9 },
  voters: ['a1', 'b2'],
  appliedIndex: 8,
  acknowledged: null,
  members: JSON.stringify([MEMBER]),
};
const MEMBERSHIP = {
  clusterId: 'c1',
  generation: 1,
  isConfirmed: true,
  isRemoved: false,
  leader: 'a1',
  commitIndex: 7,
  appliedIndex: 7,
  members: [{ id: 'a1', name: 'm', peerUrls: ['http://a'], clientUrls: [], isLearner: false }],
};
const RECORD = {
  version: 1,
  state: 'founded',
  clusterId: 'c1',
  token: 't',
  founder: 'm-0',
  generation: 2,
  foundedAt: '2026-01-01',
  givenUp: [{ clusterId: 'c1', generation: 3 }],
  order: { kind: 'recover', survivor: 'm-1', from: 2, clusterId: 'c1', generation: 4 },
};
const KIT = {
  installer: { name: 'b', namespace: 'n', storageClass: '' },
  members: 3,
  tls: { mode: 'mutual', certificateLifetimeDays: 5, extraSans: ['x'], clientGraceSeconds: 5 },
  storage: { size: '8Gi' },
  backup: {
    enabled: true,
    destination: { kind: 's3', s3: { bucket: 'ours', prefix: 'p', region: 'r' } },
    retention: { count: 3, days: 7 },
  },
  clients: { shop: { permissions: [{ prefix: '/shop/' }], limits: { storedBytes: '1Gi' } } },
};
const REPORT = {
  policy: { accept: 'both', advertise: 'http' },
  advertise: { peer: ['http://a'], client: ['http://b'] },
  server: { leaf: 'AA', trust: ['BB'] },
  peer: null,
  knownAdvertise: { peer: { a1: ['http://a'] } },
  dialed: { peer: { b2: 'http://b' } },
};
const sha256 = 'ab'.repeat(32);
const BACKUP = {
  format: 1,
  name: backupOf(MANIFEST)?.name ?? MANIFEST.slice(0, -5),
  savedAt: '2026-01-01',
  cluster: { id: 'c1', name: 'shop' },
  content: { revision: 5, compactRevision: 1, hash: 9, keys: 2 },
  data: { bytes: 10, sha256, object: '20260101T000000Z-abcdef.db' },
  snapshot: { bytes: 10, sha256 },
  newestRevision: 5,
};
const record = (text: string): ReturnType<typeof parseRecord> =>
  parseRecord({ metadata: { name: 'x' }, data: { record: text } }, 'ConfigMap x');

/** A request of the gateway, as the message that it becomes. */
const request = (type: string, seed: unknown): Reader =>
  reader(
    type,
    seed,
    (text) => jsonFromMessage(type, messageFromJson(type, parseJson(text))),
    (json) => json,
  );
const TXN = {
  compare: [{ key: 'YQ==', target: 'VERSION', result: 'GREATER', version: '1' }],
  success: [{ requestPut: { key: 'YQ==', lease: 7587862094480836, ignoreLease: true } }],
  failure: [{ request_txn: { success: [{ request_range: { limit: '3', sort_order: 1 } }] } }],
};

const READERS: readonly Reader[] = [
  request('etcdserverpb.TxnRequest', TXN),
  request('etcdserverpb.WatchRequest', { create_request: { filters: ['NOPUT'], watch_id: '-1' } }),
  reader('members', [MEMBER], membersFromJson, jsonFromMembers),
  reader(
    'member change',
    { ...MEMBER, isPromote: true },
    (text) => memberChangeFromBytes(Buffer.from(text)),
    (change) => Buffer.from(bytesFromMemberChange(change)).toString(),
  ),
  reader('testimony', TESTIMONY, peerReportFromJson, jsonFromPeerReport),
  reader('membership', MEMBERSHIP, decodeMembership, encodeMembership),
  reader('record', RECORD, record),
  reader('TLS policy', { accept: 'both', advertise: 'http' }, parseTlsPolicy, JSON.stringify),
  reader('policy', { accept: 'mutual', advertise: 'https' }, parsePolicy, (policy) =>
    policy === undefined ? '' : writePolicy(policy),
  ),
  reader('kit file', KIT, (text) => parseKitFile(text, 'kit.json'), undefined, KitFileError),
  reader('TLS report', REPORT, parseReport),
  reader('manifest', BACKUP, (text) => parseManifest(text, MANIFEST), manifestText, BackupError),
  reader('Status', { reason: 'Conflict', message: 'x' }, (text) =>
    String(errorFromResponse(409, text, 'it').message),
  ),
  reader('promotion', 'etcdserver: member not found', (text) => {
    const error = promotionError(text);
    expectThat(error === undefined || error instanceof EtcdError, 'an error of another kind');
  }),
];

function run(input: Uint8Array): void {
  const one = READERS[(input[0] ?? 0) % READERS.length];
  if (one === undefined) return;
  const text = Buffer.from(input.subarray(1)).toString();
  let taken: ReturnType<Reader['read']>;
  try {
    taken = one.read(text);
  } catch (error) {
    if (isRefusal(error, one)) return;
    throw error;
  }
  if (taken.written === undefined) return;
  expectSame(`${one.name}, written and read`, one.read(taken.written).value, taken.value);
}

/** A TypeError means that a value was used without validation. */
function isRefusal(error: unknown, { refusal }: Reader): boolean {
  if (refusal !== undefined) return error instanceof refusal;
  return error instanceof Error && !['TypeError', 'RangeError'].includes(error.name);
}

const seeds = (): Uint8Array[] =>
  READERS.map(({ seed }, i) => concatBytes([Uint8Array.of(i), Buffer.from(JSON.stringify(seed))]));

export const target: Target = {
  name: 'json',
  run,
  seeds,
  maxBytes: 2000,
  mutate: (input, random) => mutateJson(input, random, 1),
  dictionary: ['null', '{}', '[]', '"__proto__":', '"constructor":', 'true', '1e999', '\\ud800'],
};
