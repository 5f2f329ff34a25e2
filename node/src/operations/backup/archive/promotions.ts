// The objects that announce promotions. They are how a primary that was only cut off learns that a
// standby has replaced it.
import { z } from 'zod';
import {
  formatId,
  messageOf,
  parseInstallation,
  replacedBy,
  type Installation,
  type PromotionMark,
} from '../../../foundation/base/index.ts';
import { parseJsonRecord } from '../../../foundation/platform/json-record.ts';
import type { OriginResponse } from '../../../foundation/wire/gen/archive.ts';
import { objectsBetween, type Destination } from '../destinations/destination.ts';
import { BackupError, unlessImmutable } from '../errors.ts';

const OBJECT = /^promotion-\d{6,}-[0-9a-f]{16}\.json$/;

const promotionMark = z.object({
  id: z.string(),
  epoch: z.int(),
  kind: z.enum(['planned', 'forced', 'detached']),
  cluster: z.string(),
  clusterId: z.string(),
  installation: z.string().optional(),
  source: z.string(),
  sourceId: z.string(),
  sourceInstallation: z.string().optional(),
  discarded: z.string().optional(),
  formerMembers: z.array(z.string()),
});

/** @throws RecordError */
const parsePromotion = (text: string): PromotionMark => parseJsonRecord(promotionMark, text);

const objectOf = ({ epoch, id }: PromotionMark): string =>
  `promotion-${String(epoch).padStart(6, '0')}-${id}.json`;

/** Who a running cluster is, and where its data comes from. */
export interface Provenance {
  /** Undefined for members that were started by hand, or run a version before 0.11. */
  readonly installation: Installation | undefined;
  readonly clusterId: string;
  readonly formerMembers: readonly string[];
  /** The last promotion of its data, which may be that of another cluster. */
  readonly promotion: PromotionMark | undefined;
}

/** @throws RecordError */
export const provenanceOf = (origin: OriginResponse): Provenance => ({
  installation: parseInstallation(origin.installation),
  clusterId: formatId(origin.header?.clusterId ?? 0n),
  formerMembers: origin.formerMembers,
  promotion: origin.promotion === '' ? undefined : parsePromotion(origin.promotion),
});

/** Whether the promotion is that of this cluster, and not one that it has with a copy of the data. */
export function isOwn(promotion: PromotionMark | undefined, cluster: Provenance): boolean {
  const id = promotion?.installation;
  return promotion?.clusterId === cluster.clusterId || (!!id && id === cluster.installation?.id);
}

export const isInDrill = (cluster: Provenance): boolean =>
  cluster.promotion?.kind === 'detached' && isOwn(cluster.promotion, cluster);

/** The promotion that has replaced this cluster, if any. */
export function supersedingOf(
  promotions: readonly PromotionMark[],
  cluster: Provenance & { readonly name: string },
): PromotionMark | undefined {
  const { name, installation, clusterId, formerMembers, promotion } = cluster;
  const epoch = installation?.epoch ?? promotion?.epoch ?? 0;
  const later = promotions.filter((one) => one.epoch > epoch && !isOwn(one, cluster));
  const named = installation && later.findLast((one) => replacedBy(one).includes(installation.id));
  if (named !== undefined) return named;
  // The rest is for announcements of version 0.10, and for a replaced site that was lost and then
  // installed again from its backups. A clone with another name is not replaced.
  const last = promotions.findLast((one) => one.source === name || one.cluster === name);
  if (last?.source !== name || !later.includes(last)) return undefined;
  const wasPromoted = last.sourceInstallation !== undefined && isOwn(promotion, cluster);
  const isRestored = !wasPromoted && last.formerMembers.some((id) => formerMembers.includes(id));
  return last.sourceId === clusterId || isRestored ? last : undefined;
}

/** The promotions at one destination. Each object is read once. */
export class Promotions {
  private readonly known = new Map<string, PromotionMark>();

  /**
   * In the order of their epochs.
   * @throws BackupError Destination, Damaged
   */
  async list(destination: Destination): Promise<PromotionMark[]> {
    const found: PromotionMark[] = [];
    const listing = destination.openListing();
    for await (const { name } of objectsBetween(listing, 'promotion-', 'promotion.')) {
      if (!OBJECT.test(name)) continue;
      const promotion = this.known.get(name) ?? (await read(destination, name));
      this.known.set(name, promotion);
      found.push(promotion);
    }
    return found;
  }
}

async function read(destination: Destination, name: string): Promise<PromotionMark> {
  const text = Buffer.from(await destination.get(name)).toString();
  try {
    return parsePromotion(text);
  } catch (error) {
    throw new BackupError(
      'Damaged',
      `${name} at ${destination.label} is not a valid record of a promotion: ${messageOf(error)}. Check which cluster is the primary, and then delete it`,
    );
  }
}

/** @throws BackupError Destination */
export async function announce(destination: Destination, promotion: PromotionMark): Promise<void> {
  const text = `${JSON.stringify(promotionMark.parse(promotion), undefined, 2)}\n`;
  await unlessImmutable(destination.put(objectOf(promotion), Buffer.from(text)));
}
