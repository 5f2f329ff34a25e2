// A promoted standby records its promotion in the database, so that its archiver can announce it.
import {
  EMPTY_BYTES,
  textFromUtf8,
  utf8FromText,
  type Installation,
  type PromotionMark,
} from '../../foundation/base/index.ts';
import type { Backend, Bucket } from '../storage/index.ts';

const KEY = utf8FromText('binnaclePromotion');
/** The ID of the promotion whose revision marker is known to be in the index checkpoint. */
const INDEXED_KEY = utf8FromText('binnaclePromotionIndexed');
/** The epoch of the cluster that this data was restored over. */
const EPOCH_KEY = utf8FromText('binnacleEpoch');

/** The last promotion of this data. */
export function promotionIn(meta: Bucket): PromotionMark | undefined {
  const stored = meta.get(KEY);
  // Only setPromotion writes it.
  return stored && (JSON.parse(Buffer.from(stored).toString()) as PromotionMark);
}

interface Installed {
  readonly installation: Installation | undefined;
  readonly state: { readonly backend: Pick<Backend, 'bucket'> };
}

/** An installation that starts on promoted data, as after a reinstallation, continues its epochs. */
export function installationOf({ installation, state }: Installed): Installation | undefined {
  if (installation === undefined) return undefined;
  const epoch = epochIn(state.backend.bucket('meta'));
  return { id: installation.id, epoch: Math.max(installation.epoch, epoch) };
}

const epochIn = (meta: Bucket): number =>
  Math.max(promotionIn(meta)?.epoch ?? 0, Number(textFromUtf8(meta.get(EPOCH_KEY) ?? EMPTY_BYTES)));

/** Such an installation has its epoch only in the data, which a restore replaces. */
export function keepEpoch(meta: Bucket, epoch: number): void {
  if (epoch > epochIn(meta)) meta.put(EPOCH_KEY, utf8FromText(String(epoch)));
}

export function setPromotion(meta: Bucket, promotion: PromotionMark): void {
  const { id, epoch, kind, cluster, clusterId, source, sourceId, formerMembers } = promotion;
  const mark: PromotionMark = {
    id,
    epoch,
    kind,
    cluster,
    clusterId,
    installation: promotion.installation,
    source,
    sourceId,
    sourceInstallation: promotion.sourceInstallation,
    discarded: promotion.discarded,
    formerMembers,
  };
  meta.put(KEY, utf8FromText(JSON.stringify(mark)));
  meta.put(INDEXED_KEY, utf8FromText(id));
}

/**
 * A promotion by version 0.10 left its revision marker out of the index checkpoint, so the member's
 * hashes differed from those of its backups. Call before the index is loaded.
 */
export async function discardCheckpointWithoutMarker(backend: Backend): Promise<void> {
  const meta = backend.bucket('meta');
  const id = promotionIn(meta)?.id;
  if (id === undefined || textFromUtf8(meta.get(INDEXED_KEY) ?? EMPTY_BYTES) === id) return;
  if (backend.checkpoint?.sizeBytes)
    await backend.checkpoint.discard(new Error('it may lack the revision marker of a promotion'));
  meta.put(INDEXED_KEY, utf8FromText(id));
}
