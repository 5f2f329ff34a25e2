// Peer-port endpoints for database size and defragmentation.
import { sizeText } from '../../../foundation/base/index.ts';
import type { Member } from '../member/member.ts';
import { endpoint, json, type Endpoint } from '../../peer/index.ts';
import { PEER_ROUTES } from '../../../foundation/wire/peer-routes.ts';
import type { SpaceResponse } from './messages.ts';

type SpaceMember = Pick<Member, 'stored' | 'defragment' | 'state' | 'logger'>;

export function spaceEndpoints(member: SpaceMember): Endpoint[] {
  return [
    endpoint(PEER_ROUTES.space, () => json(JSON.stringify(spaceOf(member)))),
    endpoint(PEER_ROUTES.defragment, () => {
      beginDefragmentation(member);
      return json('{}');
    }),
  ];
}

const isBusy = ({ state }: SpaceMember): boolean => state.backend.isDefragmenting;

export function spaceOf(member: SpaceMember): SpaceResponse {
  const { sizeBytes, sizeInUseBytes } = member.stored();
  return {
    sizeBytes,
    inUseBytes: sizeInUseBytes,
    isDefragmenting: isBusy(member),
    cannotDefragment: member.state.backend.wasDefragmentationDenied,
  };
}

/**
 * Starts defragmentation unless it is already running or cannot succeed. The leader polls
 * `spaceOf` for completion.
 */
export function beginDefragmentation(member: SpaceMember): void {
  if (isBusy(member) || member.state.backend.wasDefragmentationDenied) return;
  const { logger } = member;
  const before = spaceOf(member).sizeBytes;
  member.defragment().then(
    () => {
      const after = spaceOf(member).sizeBytes;
      logger.info('defragmented the database', { from: sizeText(before), to: sizeText(after) });
    },
    (error: unknown) => {
      logger.warn('failed to defragment the database; it is unchanged', {
        error: String(error),
      });
    },
  );
}
