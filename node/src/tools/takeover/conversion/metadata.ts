// Separates the user's labels and annotations from those of Helm, the chart and Kubernetes.
import type { Labels } from '../etcd-pod.ts';

const CHART_LABEL =
  /^(app\.kubernetes\.io\/(name|instance|component|managed-by|version|part-of)|helm\.sh\/chart|controller-revision-hash|argocd\.argoproj\.io\/.*|.*\.toolkit\.fluxcd\.io\/.*)$/;
const TOOL_ANNOTATION =
  /^(checksum|meta\.helm\.sh|kubectl\.kubernetes\.io|argocd\.argoproj\.io|pulumi\.com)\//;

export const without = (entries: Labels = {}, isOmitted: (key: string) => boolean): Labels =>
  Object.fromEntries(Object.entries(entries).filter(([key]) => !isOmitted(key)));

export const ownLabels = (labels?: Labels): Labels =>
  without(labels, (key) => CHART_LABEL.test(key));

export const ownAnnotations = (annotations?: Labels): Labels =>
  without(annotations, (key) => TOOL_ANNOTATION.test(key));
