// What a cluster held at each moment, computed without the store.
import type { Replay } from '../../../../node/src/store/member-data/index.ts';
import { valuesOf } from '../../../../node/src/operations/recovery/testing/archived-cluster.ts';
import type { InternalRaftRequest } from '../../../../node/src/foundation/wire/gen/raft-internal.ts';
import {
  Compare,
  CompareTarget,
  DeleteRangeRequest,
  PutRequest,
  RequestOp,
  TxnRequest,
} from '../../../../node/src/foundation/wire/gen/rpc.ts';
import type { SimRandom } from '../../world/random.ts';

/** The leader writes a timestamp this soon after a write. */
const RESOLUTION_MS = 101;

export interface State {
  readonly revision: number;
  readonly values: Readonly<Record<string, string>>;
  readonly users: readonly string[];
  readonly isAuthEnabled: boolean;
  /** Each lease holds at most the key that is named after it. */
  readonly leases: readonly number[];
}

export interface Change {
  readonly request: Partial<InternalRaftRequest>;
  readonly user?: string;
  readonly state: State;
}

export function stateOf(replay: Pick<Replay, 'store' | 'auth' | 'leaseTable'>): State {
  return {
    revision: replay.store.revision,
    values: valuesOf(replay),
    users: replay.auth.usernames().toSorted(),
    isAuthEnabled: replay.auth.isEnabled,
    leases: [...replay.leaseTable.values()].map(({ id }) => Number(id)).sort((a, b) => a - b),
  };
}

export class Model {
  readonly history: { readonly timeMs: number; readonly state: State }[];

  constructor(timeMs: number, state: State) {
    this.history = [{ timeMs, state }];
  }

  get state(): State {
    return this.history.at(-1)!.state;
  }

  /** The states that a restore to this time may have. */
  statesAt(timeMs: number): State[] {
    const first = this.history.findLastIndex((one) => one.timeMs <= timeMs - RESOLUTION_MS);
    const states = this.history.slice(Math.max(first, 0));
    return states.filter((one) => one.timeMs <= timeMs).map(({ state }) => state);
  }

  lastWith(revision: number): State | undefined {
    return this.history.findLast(({ state }) => state.revision === revision)?.state;
  }
}

export const addUser = (name: string): Partial<InternalRaftRequest> => ({
  authUserAdd: { name, password: '', hashedPassword: '', options: { noPassword: true } },
});

/** About half of the changes create no revision, and some of those look like writes. */
export function randomChange(random: SimRandom, state: State): Change {
  const key = random.pick(['a', 'b', 'c']);
  const value = String(random.below(1e6));
  const lease = random.pick([1, 2]);
  const put = PutRequest.create({ key: Buffer.from(key), value: Buffer.from(value) });
  const written = (name: string): State => ({
    ...state,
    revision: state.revision + 1,
    values: { ...state.values, [name]: value },
  });
  const without = (name: string): State => {
    const { [name]: old, ...values } = state.values;
    return old === undefined ? state : { ...state, revision: state.revision + 1, values };
  };
  switch (
    random.pick(['put', 'put', 'delete', 'txn', 'denied', 'user', 'auth', 'lease', 'leased'])
  ) {
    case 'delete':
      return {
        request: { deleteRange: DeleteRangeRequest.create({ key: put.key }) },
        state: without(key),
      };
    case 'txn': {
      const compare = [
        { ...Compare.create({ key: put.key, target: CompareTarget.VERSION }), version: 0 },
      ];
      const txn = TxnRequest.create({ compare, success: [RequestOp.create({ requestPut: put })] });
      return { request: { txn }, state: key in state.values ? state : written(key) };
    }
    case 'denied':
      return {
        request: { put },
        user: 'nobody',
        state: state.isAuthEnabled ? state : written(key),
      };
    case 'user':
      return state.users.includes(key)
        ? {
            request: { authUserDelete: { name: key } },
            state: { ...state, users: state.users.filter((name) => name !== key) },
          }
        : { request: addUser(key), state: { ...state, users: [...state.users, key].sort() } };
    case 'auth': {
      const request = state.isAuthEnabled ? { authDisable: {} } : { authEnable: {} };
      return { request, state: { ...state, isAuthEnabled: !state.isAuthEnabled } };
    }
    case 'lease':
      return state.leases.includes(lease)
        ? {
            request: { leaseRevoke: { id: BigInt(lease) } },
            state: {
              ...without(`lease-${lease}`),
              leases: state.leases.filter((id) => id !== lease),
            },
          }
        : {
            request: { leaseGrant: { id: BigInt(lease), ttl: 60 } },
            state: { ...state, leases: [...state.leases, lease].sort((a, b) => a - b) },
          };
    case 'leased': {
      const leased = { ...put, key: Buffer.from(`lease-${lease}`), lease: BigInt(lease) };
      return {
        request: { put: leased },
        state: state.leases.includes(lease) ? written(`lease-${lease}`) : state,
      };
    }
    default:
      return { request: { put }, state: written(key) };
  }
}
