// Cluster membership.
import { ClusterService, type MemberListResponse } from '../wire/gen/rpc.ts';
import { checkOptions } from './arguments.ts';
import type { CallOptions } from './options.ts';
import { headerOf, type Header } from './results.ts';
import type { Transport } from './transport.ts';

export interface Member {
  readonly id: bigint;
  /** Empty until the member has started for the first time. */
  readonly name: string;
  readonly peerUrls: string[];
  /** Empty until the member has started for the first time. */
  readonly clientUrls: string[];
  readonly isLearner: boolean;
}

/** The current membership. */
export interface MembersResult {
  readonly header: Header;
  readonly members: Member[];
}

export interface MemberAddResult extends MembersResult {
  /** The added member. */
  readonly member: Member;
}

/**
 * The Cluster service. A change is not retried automatically if it may already have been applied.
 */
export class ClusterClient {
  readonly #transport: Transport;

  /** @internal */
  constructor(transport: Transport) {
    this.#transport = transport;
  }

  /**
   * Lists the members. With `serializable`, the responding member uses its local state without
   * contacting the leader.
   */
  async list(
    options: CallOptions & { readonly serializable?: boolean } = {},
  ): Promise<MembersResult> {
    checkOptions(options);
    const request = { linearizable: options.serializable !== true };
    const call = { ...options, retry: 'repeatable' } as const;
    return membersOf(await this.#transport.unary(ClusterService.memberList, request, call));
  }

  /**
   * Adds a voting member; start it afterwards with `--initial-cluster-state existing`.
   * @throws EtcdError PeerURLExist, MemberBadURLs, Unhealthy, MemberNotEnoughStarted
   */
  add(peerUrls: readonly string[], options: CallOptions = {}): Promise<MemberAddResult> {
    return this.#add(peerUrls, false, options);
  }

  /**
   * Adds a non-voting member that can be promoted later.
   * @throws EtcdError TooManyLearners, or the same errors as `add`
   */
  addLearner(peerUrls: readonly string[], options: CallOptions = {}): Promise<MemberAddResult> {
    return this.#add(peerUrls, true, options);
  }

  /**
   * Promotes a learner to a voting member.
   * @throws EtcdError LearnerNotReady (until it has caught up), MemberNotLearner, MemberNotFound
   */
  async promote(id: bigint, options: CallOptions = {}): Promise<MembersResult> {
    const call = { ...options, retry: 'once' } as const;
    return membersOf(await this.#transport.unary(ClusterService.memberPromote, { id }, call));
  }

  /**
   * Updates a member's peer URLs.
   * @throws EtcdError MemberNotFound, PeerURLExist
   */
  async update(
    id: bigint,
    peerUrls: readonly string[],
    options: CallOptions = {},
  ): Promise<MembersResult> {
    const request = { id, peerUrls: [...peerUrls] };
    const call = { ...options, retry: 'once' } as const;
    return membersOf(await this.#transport.unary(ClusterService.memberUpdate, request, call));
  }

  /**
   * Permanently removes a member.
   * @throws EtcdError MemberNotFound, Unhealthy, MemberNotEnoughStarted
   */
  async remove(id: bigint, options: CallOptions = {}): Promise<MembersResult> {
    const call = { ...options, retry: 'once' } as const;
    return membersOf(await this.#transport.unary(ClusterService.memberRemove, { id }, call));
  }

  async #add(
    peerUrls: readonly string[],
    isLearner: boolean,
    options: CallOptions,
  ): Promise<MemberAddResult> {
    const request = { peerUrls: [...peerUrls], isLearner };
    const call = { ...options, retry: 'once' } as const;
    const response = await this.#transport.unary(ClusterService.memberAdd, request, call);
    return { ...membersOf(response), member: response.member ?? NO_MEMBER };
  }
}

const NO_MEMBER: Member = { id: 0n, name: '', peerUrls: [], clientUrls: [], isLearner: false };

function membersOf(response: MemberListResponse): MembersResult {
  return { header: headerOf(response.header), members: response.members };
}
