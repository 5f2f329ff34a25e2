// With mutual TLS, jobs and the reconciler log in with the common name of the client certificate.
// Any name is deployed, because authentication may be disabled, or the user may have the root role.
import type { KitFile } from '../../cluster-config/index.ts';
import { commonNameIn } from '../../../foundation/platform/x509/names.ts';
import { leafCertificate, type StoredLeaf } from '../certificates.ts';
import { sourceNames, wantedLeaves } from '../names.ts';
import type { Observed } from '../step.ts';
import type { Remark } from './remark.ts';

const userOf = (leaf: StoredLeaf) => commonNameIn(leafCertificate(leaf)?.toLegacyObject());

/** A warning while a renewal changes the user, and a notice for as long as it is not root. */
export function clientUserRemarks(kit: KitFile, { sources, leaves }: Observed): Remark[] {
  if (kit.tls.mode !== 'mutual' || sources.client === undefined) return [];
  if (leafCertificate(sources.client) === undefined) return [];
  const root = wantedLeaves(kit).client.commonName;
  const user = userOf(sources.client);
  if (user === root) return [];
  const previous = leaves.client === undefined ? user : userOf(leaves.client);
  const change = previous === user ? '' : ` instead of ${JSON.stringify(previous)}`;
  const message = `Secret ${sourceNames(kit).client} has a certificate with the common name ${JSON.stringify(user)}${change}. If authentication is enabled, backups, restores and the reconciler log in as that user, and fail unless it has the role root; grant that role, or use CN=${root}`;
  return [{ level: change === '' ? 'notice' : 'warning', message }];
}
