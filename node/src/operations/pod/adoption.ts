// Turns data that was copied from another cluster into a new cluster of one member, with new
// cluster and member IDs. Nothing here uses the network: the data still names the original's
// members.
import { createHash, randomBytes } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { parseId, present } from '../../foundation/base/index.ts';
import { withRequest, type RestoreRequest } from '../kubernetes/index.ts';
import { dataPaths } from '../../store/server-flags/index.ts';
import { forceNewClusterOffline, type KnownProgress } from '../../store/server/index.ts';
import { stageRestore } from '../../store/member-data/index.ts';
import type { JoinDeps } from './join.ts';

/**
 * Stages the data as a restore and converts this generation's recovery request into a request for
 * that restore, which the next startup decision applies. A crash before then repeats the whole
 * procedure.
 * @throws KubernetesError, or a disk error
 */
export async function stageAdoption(
  { config, world, logger, records }: JoinDeps,
  generation: number,
  known: KnownProgress | undefined,
): Promise<void> {
  logger.warn('adopting the copied data as a new cluster', { generation });
  const paths = dataPaths(config);
  await forceNewClusterOffline({ world, logger }, config, known);
  const whole = createHash('sha256');
  for await (const chunk of asSnapshot(paths.database)) whole.update(chunk);
  const staged = await stageRestore({ world, logger }, config.dataDir, asSnapshot(paths.database), {
    generation,
    name: config.name,
    members: config.initialCluster,
    token: randomBytes(16).toString('hex'),
    // Forcing has already raised the revision.
    revisionBump: 0,
    sha256: whole.digest('hex'),
    bytes: (await stat(paths.database)).size,
  });
  const clusterId = present(parseId(staged.clusterId), 'a staged restore has a cluster ID');
  await records.update((record) => {
    if (record.order?.generation !== generation) return undefined;
    const restore: RestoreRequest = { ...record.order, kind: 'restore', clusterId };
    return withRequest({ ...record, order: null }, restore);
  });
}

/** etcd's snapshot format: the database, followed by its SHA-256. */
async function* asSnapshot(path: string): AsyncGenerator<Uint8Array> {
  const hash = createHash('sha256');
  for await (const chunk of createReadStream(path) as AsyncIterable<Buffer>) {
    hash.update(chunk);
    yield chunk;
  }
  yield hash.digest();
}
