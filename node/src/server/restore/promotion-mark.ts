// A promoted standby records its promotion in the database, so that its archiver can announce it.
import { utf8FromText, type PromotionMark } from '../../base/index.ts';
import type { Bucket } from '../../storage/index.ts';

const KEY = utf8FromText('binnaclePromotion');

/** The last promotion of this data. */
export function promotionIn(meta: Bucket): PromotionMark | undefined {
  const stored = meta.get(KEY);
  // Only setPromotion writes it.
  return stored && (JSON.parse(Buffer.from(stored).toString()) as PromotionMark);
}

export function setPromotion(meta: Bucket, promotion: PromotionMark): void {
  const { id, epoch, kind, cluster, clusterId, source, sourceId, formerMembers } = promotion;
  const mark: PromotionMark = {
    id,
    epoch,
    kind,
    cluster,
    clusterId,
    source,
    sourceId,
    formerMembers,
  };
  meta.put(KEY, utf8FromText(JSON.stringify(mark)));
}
