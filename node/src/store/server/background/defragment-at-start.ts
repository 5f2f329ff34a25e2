// Implements --bootstrap-defrag-threshold-megabytes. Startup is a good time to defragment because
// no client is waiting yet.
import { isDiskFull, sizeText } from '../../../foundation/base/index.ts';
import { ReplaceDeniedError } from '../../storage/index.ts';
import type { Member } from '../member/member.ts';

const BYTES_PER_MEGABYTE = 1024 * 1024;

/**
 * Does nothing if the flag is unset or too little space would be reclaimed. If the disk is full
 * or cannot replace the database, the member starts without defragmenting.
 */
export async function defragmentAtStart(
  member: Pick<Member, 'config' | 'logger' | 'stored' | 'defragment'>,
): Promise<void> {
  const thresholdBytes = member.config.bootstrapDefragThresholdMegabytes * BYTES_PER_MEGABYTE;
  if (thresholdBytes === 0) return;
  const { sizeBytes, sizeInUseBytes } = member.stored();
  const fields = {
    'current-db-size': sizeText(sizeBytes),
    'current-db-size-in-use': sizeText(sizeInUseBytes),
    'bootstrap-defrag-threshold': sizeText(thresholdBytes),
  };
  if (sizeBytes - sizeInUseBytes < thresholdBytes) {
    member.logger.info('Skipping defragmentation', fields);
    return;
  }
  member.logger.info('defragmenting the database at startup', fields);
  try {
    await member.defragment();
  } catch (error) {
    if (error instanceof ReplaceDeniedError)
      return member.logger.warn('skipped defragmentation at startup', { ...fields, error });
    if (!isDiskFull(error)) throw error;
    member.logger.warn('skipped defragmentation at startup; the disk is full', {
      ...fields,
      error,
    });
  }
}
