// Tells the peers why this member exits.
import {
  formatId,
  messageOf,
  utf8FromText,
  type Logger,
  type World,
} from '../../../foundation/base/index.ts';
import type { Membership } from '../../apply/index.ts';
import type { StoppedPeer } from '../../../foundation/wire/member-states.ts';
import { readMetadata } from '../../storage/index.ts';
import { decode } from '../../../foundation/wire/index.ts';
import { Metadata } from '../../../foundation/wire/gen/etcdserver.ts';
import { parseInitialCluster, type ServerConfig } from '../../server-flags/index.ts';
import { dataPaths } from '../../server-flags/paths.ts';
import { surveyMembership, DivergedError } from '../../integrity/index.ts';
import type { PeerCalls } from '../peer-api/peer-calls.ts';
import { PEER_ROUTES } from '../../../foundation/wire/peer-routes.ts';

const TIMEOUT_MS = 1_000;

export interface ExitDeps {
  readonly config: ServerConfig;
  readonly world: World;
  readonly logger: Logger;
  readonly calls: PeerCalls;
  /** Undefined if the member did not start. */
  readonly membership: Membership | undefined;
}

/** Best effort; never rejects. */
export async function reportExit(deps: ExitDeps, error: unknown): Promise<void> {
  try {
    await send(deps, error);
  } catch (failure) {
    deps.logger.debug('failed to report the exit to the peers', { error: messageOf(failure) });
  }
}

async function send(deps: ExitDeps, error: unknown): Promise<void> {
  const { config, world, logger, calls } = deps;
  const { walDir, database } = dataPaths(config);
  const { clusterId, nodeId } = decode(Metadata, await readMetadata(world.disk, walDir, logger));
  const known = Promise.resolve(
    deps.membership ?? surveyMembership(deps, database, { clusterId, localId: nodeId }),
  );
  const peers = await known.then(
    (membership) =>
      membership.list().flatMap(({ id, peerUrls }) => (id === nodeId ? [] : [peerUrls])),
    () => [...parseInitialCluster(config.initialCluster).values()],
  );
  const stopped: StoppedPeer = {
    memberId: formatId(nodeId),
    ...(error instanceof DivergedError
      ? { code: 'diverged', detail: error.reason }
      : { code: 'start-failed', detail: messageOf(error) }),
  };
  const request = { clusterId, body: utf8FromText(JSON.stringify(stopped)), timeoutMs: TIMEOUT_MS };
  await Promise.allSettled(peers.map((urls) => calls.call(PEER_ROUTES.stopped, urls, request)));
}
