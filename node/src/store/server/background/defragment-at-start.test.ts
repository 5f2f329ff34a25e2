import { expect, test } from 'vitest';
import { SILENT_LOGGER } from '../../../foundation/base/index.ts';
import { ReplaceDeniedError } from '../../storage/index.ts';
import { defragmentAtStart } from './defragment-at-start.ts';
import type { Member } from '../member/member.ts';
import { buildConfig } from '../../server-flags/build-config.ts';

const MEGABYTE = 1024 * 1024;
const config = buildConfig(new Map([['bootstrap-defrag-threshold-megabytes', '10']]));

/** A member with 20 MB of reclaimable space and the given defragmentation. */
function memberWith(defragment: () => Promise<void>): Parameters<typeof defragmentAtStart>[0] {
  const sizes = { sizeBytes: 30 * MEGABYTE, sizeInUseBytes: 10 * MEGABYTE };
  const stored = () => sizes as ReturnType<Member['stored']>; // only these fields are used
  return { config, logger: SILENT_LOGGER, stored, defragment };
}

test('a member starts if the disk is full or cannot replace the database, but not after any other failure', async () => {
  const failing = (code: string) => () =>
    Promise.reject(Object.assign(new Error('no copy'), { code }));
  await defragmentAtStart(memberWith(failing('ENOSPC')));
  await defragmentAtStart(memberWith(() => Promise.reject(new ReplaceDeniedError('db', 'EACCES'))));
  await expect(defragmentAtStart(memberWith(failing('EIO')))).rejects.toThrow('no copy');
});
