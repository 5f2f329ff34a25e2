// The objects that announce promotions. They are how a primary that was only cut off learns that a
// standby has replaced it.
import { z } from 'zod';
import { messageOf, type PromotionMark } from '../../base/index.ts';
import { parseJsonRecord } from '../../platform/json-record.ts';
import { objectsBetween, type Destination } from '../destinations/destination.ts';
import { BackupError, unlessImmutable } from '../errors.ts';

const OBJECT = /^promotion-\d{6,}-[0-9a-f]{16}\.json$/;

const promotionMark = z.object({
  id: z.string(),
  epoch: z.int(),
  kind: z.enum(['planned', 'forced']),
  cluster: z.string(),
  clusterId: z.string(),
  source: z.string(),
  sourceId: z.string(),
  formerMembers: z.array(z.string()),
});

/** @throws RecordError */
export const parsePromotion = (text: string): PromotionMark => parseJsonRecord(promotionMark, text);

const objectOf = ({ epoch, id }: PromotionMark): string =>
  `promotion-${String(epoch).padStart(6, '0')}-${id}.json`;

/** A running cluster. */
export interface Lineal {
  readonly name: string;
  readonly clusterId: string;
  readonly formerMembers: readonly string[];
  readonly epoch: number;
}

/**
 * The promotion that has replaced this cluster, or the one that it was restored from. A new cluster
 * with the same name, and a clone with another name, are not replaced.
 */
export function supersedingOf(
  promotions: readonly PromotionMark[],
  { name, clusterId, formerMembers, epoch }: Lineal,
): PromotionMark | undefined {
  const last = promotions.findLast(({ source, cluster }) => source === name || cluster === name);
  if (last?.source !== name || last.epoch <= epoch) return undefined;
  const isOfThisData =
    last.sourceId === clusterId || last.formerMembers.some((id) => formerMembers.includes(id));
  return isOfThisData ? last : undefined;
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
