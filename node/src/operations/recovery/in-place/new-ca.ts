// A recovery into a new namespace or Kubernetes cluster creates a new CA. The status checks
// only the clients' Secrets, so it cannot report a running client that still has the old CA.
import type { KitFile } from '../../cluster-config/index.ts';

/** Ends a restore over a cluster that had lost all volumes. Undefined without TLS. */
export function newCaAdvice({ tls }: KitFile): string | undefined {
  if (tls.mode === 'plain') return undefined;
  return "If the cluster has a new CA, as after the loss of its namespace, restart clients that read ca.crt only once, such as etcd's Go client and kube-apiserver. Until then they cannot connect, although the status shows no problem";
}
