// Schemas for resource quantities, volume sizes and the database quota.
import { z } from 'zod';
import { QUANTITY, parseQuantity } from '../kubernetes/index.ts';
import { pattern, patternOrEmpty, text } from './fields.ts';

const QUOTA = /^(\d+(?:\.\d+)?) ?(MiB|GiB|MB|GB|Mi|Gi)$/;
const MIN_QUOTA_BYTES = 16 * 2 ** 20;
const MIN_VOLUME_BYTES = 128 * 2 ** 20;

/** Like `parseQuantity`, but returns NaN for invalid input, so that comparisons are false. */
export function quantityValue(quantity: string | number): number {
  return parseQuantity(String(quantity)) ?? NaN;
}

/** The bytes in `2GiB`, `512MiB` or `2Gi`, or NaN if the size is invalid. */
export function quotaBytes(quota: string): number {
  return QUOTA.test(quota) ? Math.round(quantityValue(quota.replaceAll(/[ B]/g, ''))) : NaN;
}

/**
 * A resource quantity, or '' if unset. Accepts numbers because YAML, Helm and Pulumi all parse
 * `cpu: 2` as one.
 */
export const quantityOrNone = (example: string) => {
  const error = `must be a Kubernetes quantity greater than zero, such as ${example}`;
  const written = z
    .string()
    .refine((value) => value === '' || quantityValue(value) > 0, { error })
    .meta(patternOrEmpty(QUANTITY));
  return z.union([written, z.number().positive({ error })], { error });
};

export const AUTO = 'auto';

/** What `memory: auto` means for a quota of `steps` times 4 GiB. */
export const autoMemory = (steps: number) => ({
  requests: `${256 * steps}Mi`,
  limits: `${2 * steps}Gi`,
});

/** Like `quantityOrNone`, or `auto` for an amount that depends on other settings. */
export const quantityOrAuto = (example: string) => {
  const error = `must be a Kubernetes quantity greater than zero, such as ${example}`;
  return z.union([...quantityOrNone(example).options, z.literal(AUTO).meta({ enum: [AUTO] })], {
    error,
  });
};

export const volumeSize = (example: string) =>
  text(`a size, such as ${example}`)
    .refine((value) => !Number.isNaN(quantityValue(value)), {
      error: `must be a Kubernetes quantity, such as ${example} (Gi, not GiB)`,
    })
    .refine((value) => !(quantityValue(value) < MIN_VOLUME_BYTES), {
      error: `must be at least 128Mi, such as ${example}`,
    })
    .meta(pattern(QUANTITY));

export const quotaSize = () =>
  text('a size, such as 2GiB')
    .refine((value) => quotaBytes(value) >= MIN_QUOTA_BYTES, {
      error: 'must be a size of at least 16MiB, such as 512MiB or 2GiB',
    })
    .meta(pattern(QUOTA));
