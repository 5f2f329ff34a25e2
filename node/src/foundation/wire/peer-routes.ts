// Every route of the peer port. docs/reference/routes.md is generated from these tables.
import type { Route } from './route.ts';

const JSON_TYPE = 'application/json';
const PROTOBUF_TYPE = 'application/protobuf';
/** Members choose their names and URLs, each within the size of one request. */
const MEMBER_LIST_BYTES = 16 * 1024 * 1024;
const ACCOUNTS_BYTES = 256 * 1024 * 1024;

/** Served by the transport, which needs their sockets. */
export const RAFT_ROUTES = {
  stream: {
    path: '/raft/stream/',
    suffix: '{type}/{id}',
    methods: ['GET'],
    isInEtcd: true,
    purpose:
      'Streams Raft messages to the member `id`. The type `msgapp` carries appends, and `message` all others',
  },
  message: {
    path: '/raft',
    methods: ['POST'],
    contentType: PROTOBUF_TYPE,
    isInEtcd: true,
    purpose: 'Delivers one Raft message when no stream is available',
  },
  snapshot: {
    path: '/raft/snapshot',
    methods: ['POST'],
    isInEtcd: true,
    purpose: 'Delivers a length-prefixed MsgSnap, followed by the database file',
  },
  clock: {
    path: '/raft/probing',
    methods: ['GET'],
    passesAnyMethod: true,
    isInEtcd: true,
    purpose: "Returns the member's time, to measure the round-trip time and clock drift",
  },
  packets: {
    path: '/binnacle/packets',
    methods: ['POST'],
    contentType: PROTOBUF_TYPE,
    purpose:
      'Delivers [packets](../design/peer-protocol.md#packets) to a peer that receives nothing on its stream, and probes the link',
  },
} as const satisfies Record<string, Route>;

export const PEER_ROUTES = {
  members: {
    path: '/members',
    methods: ['GET'],
    maxResponseBytes: MEMBER_LIST_BYTES,
    isRouted: true,
    isInEtcd: true,
    purpose: 'Lists the members, for a member that is starting',
  },
  promote: {
    path: '/members/promote/',
    suffix: '{decimal id}',
    methods: ['POST'],
    maxResponseBytes: MEMBER_LIST_BYTES,
    contentType: JSON_TYPE,
    isRouted: true,
    isOnce: true,
    auditVerb: 'member-promote',
    isInEtcd: true,
    purpose: 'Forwards the promotion of a learner to the leader',
  },
  hashKv: {
    path: '/members/hashkv',
    methods: ['GET'],
    contentType: JSON_TYPE,
    isRouted: true,
    isInEtcd: true,
    purpose: 'Returns the hash of the keys at a revision, for the corruption check',
  },
  renewLease: {
    path: '/leases',
    methods: ['POST'],
    contentType: PROTOBUF_TYPE,
    isRouted: true,
    isInEtcd: true,
    purpose: 'Forwards a lease renewal to the leader',
  },
  leaseTimeToLive: {
    path: '/leases/internal',
    methods: ['POST'],
    contentType: PROTOBUF_TYPE,
    isRouted: true,
    isInEtcd: true,
    purpose: "Forwards a query for a lease's remaining TTL to the leader",
  },
  downgradeEnabled: {
    path: '/downgrade/enabled',
    methods: ['GET'],
    isRouted: true,
    isInEtcd: true,
    purpose: 'Reports whether a downgrade is in progress, for an etcd member that is starting',
  },
  version: {
    path: '/version',
    methods: ['GET'],
    isRouted: true,
    isInEtcd: true,
    purpose: 'Returns the server, cluster and storage versions',
  },
  renewLeases: {
    path: '/binnacle/leases/renew',
    methods: ['POST'],
    contentType: 'application/octet-stream',
    isRouted: true,
    isFrequent: true,
    purpose:
      'Forwards a [batch of lease renewals](../design/peer-protocol.md#batched-lease-renewal) to the leader',
  },
  peerReport: {
    path: '/binnacle/testimony/',
    suffix: '{id}',
    methods: ['GET'],
    isRouted: true,
    purpose:
      'Reports what the member `id` has acknowledged, for its [stale-disk check](../design/raft.md#stale-disk-check)',
  },
  history: {
    path: '/binnacle/history',
    methods: ['GET'],
    isRouted: true,
    purpose:
      'Returns checksums of committed entries, to detect a [diverged member](../tasks/disaster-recovery.md#recover-a-diverged-member)',
  },
  stopped: {
    path: '/binnacle/stopped',
    methods: ['POST'],
    contentType: JSON_TYPE,
    isRouted: true,
    purpose: 'Receives the reason why a peer exits, for `binnacle doctor`',
  },
  hashPart: {
    path: '/binnacle/data-check/v1/hash',
    methods: ['POST'],
    contentType: JSON_TYPE,
    purpose: 'Hashes a part of the database, for the [data check](../design/data-check.md)',
  },
  openCopy: {
    path: '/binnacle/data-check/v1/copy',
    methods: ['POST'],
    contentType: JSON_TYPE,
    auditVerb: 'snapshot',
    purpose: 'Opens a copy of the database, for a peer that rebuilds its own',
  },
  readCopy: {
    path: '/binnacle/data-check/v1/chunk',
    methods: ['POST'],
    contentType: JSON_TYPE,
    purpose: 'Returns the next chunk of that copy',
  },
  space: {
    path: '/binnacle/space',
    methods: ['GET'],
    purpose:
      'Returns the size of the database, for [automatic defragmentation](../tasks/disk-space.md#automatic-defragmentation)',
  },
  defragment: {
    path: '/binnacle/defragment',
    methods: ['POST'],
    contentType: JSON_TYPE,
    auditVerb: 'defragment',
    purpose: "Starts a defragmentation at the leader's request",
  },
  membership: {
    path: '/binnacle/membership',
    suffix: '?of={id}',
    methods: ['GET'],
    maxResponseBytes: MEMBER_LIST_BYTES,
    purpose:
      'On Kubernetes, returns the members, whether a quorum has confirmed them, and whether `id` was removed',
  },
  addMember: {
    path: '/binnacle/members/add',
    methods: ['POST'],
    maxResponseBytes: MEMBER_LIST_BYTES,
    contentType: JSON_TYPE,
    auditVerb: 'member-add',
    purpose: 'On Kubernetes, adds the calling pod as a learner',
  },
  removeMember: {
    path: '/binnacle/members/remove',
    methods: ['POST'],
    maxResponseBytes: MEMBER_LIST_BYTES,
    contentType: JSON_TYPE,
    auditVerb: 'member-remove',
    purpose: 'On Kubernetes, removes the member of a pod that leaves or has lost its data',
  },
  survey: {
    path: '/binnacle/survey',
    methods: ['GET'],
    maxResponseBytes: MEMBER_LIST_BYTES,
    passesAnyMethod: true,
    purpose: "Returns the member's identity and log position, for restores and `binnacle recover`",
  },
  accounts: {
    path: '/binnacle/accounts',
    methods: ['POST'],
    maxResponseBytes: ACCOUNTS_BYTES,
    auditVerb: 'snapshot',
    purpose: 'Returns the users, password hashes and roles, which an in-place restore keeps',
  },
  restore: {
    path: '/binnacle/restore/',
    suffix: '{generation}',
    methods: ['PUT', 'POST', 'DELETE'],
    passesAnyMethod: true,
    auditVerb: 'restore',
    purpose:
      'Stages (PUT) or discards (DELETE) the data of an in-place restore. Below it, `/hold` suspends (POST), keeps suspending (PUT) or resumes (DELETE) writes, and POST `/commit` restarts the member with the staged data',
  },
} as const satisfies Record<string, Route>;
