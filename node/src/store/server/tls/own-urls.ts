// Keeps this member's advertised URLs in line with the TLS policy. Peer URLs change through a
// member update, and client URLs by publishing them. The member ID does not change.
import type { ClusterMember } from '../../apply/index.ts';
import {
  waitAtMost,
  backoffDelayMs,
  formatId,
  pause,
  type Clock,
  type MemberId,
} from '../../../foundation/base/index.ts';
import { withScheme } from '../../server-flags/tls-policy.ts';
import {
  Attributes,
  ClusterMemberAttrSetRequest,
} from '../../../foundation/wire/gen/membership.ts';
import type { InternalRaftRequest } from '../../../foundation/wire/gen/raft-internal.ts';
import type { ServerConfig } from '../../server-flags/index.ts';
import type { Member } from '../member/member.ts';
import type { LiveTls } from '../../tls/index.ts';

/**
 * A configuration change that the leader drops gets no response, so it is retried before the
 * request timeout.
 */
const ATTEMPT_MS = 1_000;
const FIRST_RETRY_MS = 250;
const LAST_RETRY_MS = 5_000;
/** Members update one at a time, because raft accepts only one pending configuration change. */
const STAGGER_MS = 150;

export interface Advertised {
  readonly peer: readonly string[];
  readonly client: readonly string[];
}

/** The configured URLs, with the policy's scheme if there is a policy. */
export function advertisedUrls(config: ServerConfig, live: LiveTls | undefined): Advertised {
  const scheme = live?.current?.advertise;
  const follow = (urls: readonly string[]): readonly string[] =>
    scheme === undefined ? urls : urls.map((url) => withScheme(url, scheme));
  return { peer: follow(config.advertisePeerUrls), client: follow(config.advertiseClientUrls) };
}

interface AdvertisingMember extends Pick<Member, 'config' | 'localId' | 'logger'> {
  readonly world: { readonly clock: Clock };
  readonly membership: {
    get(id: MemberId): ListedUrls | undefined;
    list(): readonly ListedUrls[];
  };
  updateMember(...args: Parameters<Member['updateMember']>): Promise<unknown>;
  propose(request: ReturnType<typeof attributesOf>): Promise<unknown>;
}

type ListedUrls = Pick<ClusterMember, 'id' | 'peerUrls' | 'clientUrls'>;

/** Builds the request that publishes a member's name and client URLs. */
export function attributesOf(
  member: Pick<Member, 'config' | 'localId'>,
  clientUrls: readonly string[],
): Partial<InternalRaftRequest> {
  const memberAttributes = Attributes.create({
    name: member.config.name,
    clientUrls: [...clientUrls],
  });
  return {
    clusterMemberAttrSet: ClusterMemberAttrSetRequest.create({
      memberId: member.localId,
      memberAttributes,
    }),
  };
}

export class OwnUrls {
  private readonly member: AdvertisingMember;
  private readonly live: LiveTls;
  private running = false;
  private stopped = false;

  constructor(member: AdvertisingMember, live: LiveTls) {
    this.member = member;
    this.live = live;
  }

  /**
   * Call once the member has joined, and after each policy change. Returns immediately and retries
   * in the background.
   */
  check(): void {
    if (this.running || this.stopped || this.nextStep() === undefined) return;
    this.running = true;
    void this.run().finally(() => {
      this.running = false;
      // The policy may have changed since the last check.
      this.check();
    });
  }

  stop(): void {
    this.stopped = true;
  }

  private async run(): Promise<void> {
    const { membership, localId, world } = this.member;
    const place = membership.list().findIndex((one) => one.id === localId);
    await pause(world.clock, place * STAGGER_MS);
    for (let retry = 0; ; retry++) {
      const step = this.stopped ? undefined : this.nextStep();
      if (step === undefined) return;
      const done = await waitAtMost(world.clock, ATTEMPT_MS, this.attempt(step));
      if (done !== true)
        await pause(world.clock, backoffDelayMs(retry, FIRST_RETRY_MS, LAST_RETRY_MS));
    }
  }

  /**
   * Returns the next change to make, or undefined if the URLs are up to date or the member was
   * removed.
   */
  private nextStep(): (() => Promise<unknown>) | undefined {
    const { member } = this;
    const wanted = advertisedUrls(member.config, this.live);
    const own = member.membership.get(member.localId);
    if (own === undefined) return undefined;
    if (!isSame(own.peerUrls, wanted.peer))
      return () => member.updateMember(member.localId, wanted.peer, 'the TLS policy changed');
    if (!isSame(own.clientUrls, wanted.client))
      return () => member.propose(attributesOf(member, wanted.client));
    return undefined;
  }

  private async attempt(step: () => Promise<unknown>): Promise<boolean> {
    const { logger, localId, config } = this.member;
    try {
      await step();
      const { peer, client } = advertisedUrls(config, this.live);
      logger.info('changed the URLs of the local member', {
        'local-member-id': formatId(localId),
        'peer-urls': peer,
        'client-urls': client,
      });
      return true;
    } catch (error) {
      if (this.stopped) return false;
      logger.warn('failed to change the URLs of the local member; retrying', {
        'local-member-id': formatId(localId),
        error: String(error),
      });
      return false;
    }
  }
}

function isSame(a: readonly string[], b: readonly string[]): boolean {
  return [...a].sort().join() === [...b].sort().join();
}
