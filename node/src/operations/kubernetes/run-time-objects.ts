// Metadata for the objects that members and jobs create at run time, which are in no manifest.
import type { ObjectMeta, StatefulSet } from './types.ts';

/**
 * Annotations for objects that must outlive the release. Argo CD can track objects by label, and
 * would delete them when it prunes or when the Application is deleted. Helm's resource-policy
 * annotation prevents only the latter.
 */
export const OUTLIVES_RELEASE: Readonly<Record<string, string>> = {
  'argocd.argoproj.io/sync-options': 'Prune=false,Delete=false',
  'argocd.argoproj.io/compare-options': 'IgnoreExtraneous',
};

/** commonLabels and commonAnnotations. */
export type CommonMetadata = Pick<ObjectMeta, 'labels' | 'annotations'>;

/** On the StatefulSet: `CommonMetadata` as JSON, because members cannot read kit.json. */
export const COMMON_METADATA = 'binnacle.dev/common-metadata';

export const commonMetadataOf = (set: StatefulSet | undefined) =>
  // The API server validates its use.
  JSON.parse(set?.metadata.annotations?.[COMMON_METADATA] ?? '{}') as CommonMetadata;

/** Tools select objects by these labels, so commonLabels does not replace them. */
const RESERVED_LABEL = /^app\.kubernetes\.io\/(name|instance|component|managed-by)$/;

/**
 * Adds the release's labels and annotations, although the release does not own the object. Use it
 * for updates too, because an admission policy may be newer than the object.
 */
export function runTimeMetadata(
  { name, common }: { readonly name: string; readonly common?: CommonMetadata },
  metadata: ObjectMeta = {},
): ObjectMeta & Required<CommonMetadata> {
  const labels = Object.entries(common?.labels ?? {}).filter(([key]) => !RESERVED_LABEL.test(key));
  return {
    ...metadata,
    labels: {
      'app.kubernetes.io/name': 'binnacle',
      'app.kubernetes.io/instance': name,
      'app.kubernetes.io/managed-by': 'binnacle',
      ...metadata.labels,
      ...Object.fromEntries(labels),
    },
    annotations: { ...metadata.annotations, ...common?.annotations, ...OUTLIVES_RELEASE },
  };
}
