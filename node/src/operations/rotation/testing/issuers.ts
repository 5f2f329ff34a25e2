// The settings of each issuer, and a CA that belongs to the user.
import type { KitFile, KitTls } from '../../cluster-config/index.ts';
import { SECRETS } from '../../kubernetes/index.ts';
import { createAuthority, type Pair } from '../../../foundation/pki/index.ts';
import { base64, storedLeaf } from '../entries.ts';
import { ROLES, wantedLeaves } from '../names.ts';
import { createIntermediate, signWithChain } from './company-pki.ts';
import type { MemoryApi } from '../../kubernetes/testing/memory-api.ts';
import type { Side } from './trust.ts';

export const ISSUER_SETTINGS = {
  self: { issuer: 'self' },
  'cert-manager': { issuer: 'cert-manager', certManager: { issuerName: '', issuerKind: 'Issuer' } },
  'own Issuer': {
    issuer: 'cert-manager',
    certManager: { issuerName: 'company', issuerKind: 'Issuer' },
  },
  provided: {
    issuer: 'provided',
    provided: { serverSecret: 'my-server', peerSecret: 'my-peer', clientSecret: 'my-client' },
  },
} as const satisfies Record<string, Partial<KitTls>>;

export function putLeaf(
  api: MemoryApi,
  name: string,
  { certificate, key }: Pair,
  ca: string,
): void {
  const data = base64({ 'tls.crt': certificate, 'tls.key': key, 'ca.crt': ca });
  api.put(SECRETS, { metadata: { namespace: 'c', name }, data });
}

interface Cluster {
  readonly api: MemoryApi;
  readonly kit: KitFile;
  readonly now: Date;
}

/** Signs the provided Secrets, and is the CA of the Issuer `company`. */
export class OutsideCa {
  /** If set, each renewal creates an intermediate CA with this lifetime. */
  intermediateDays: number | undefined;
  private readonly cluster: Cluster;
  private first: Pair | undefined;
  private current: Pair | undefined;

  constructor(cluster: Cluster) {
    this.cluster = cluster;
  }

  async replace(): Promise<void> {
    this.current = await createAuthority('CN=Company', {
      lifetimeDays: 3650,
      now: this.cluster.now,
    });
    this.first ??= this.current;
    await this.renew();
  }

  restoreFirst(): Promise<void> {
    this.current = this.first;
    return this.renew();
  }

  async renew(): Promise<void> {
    const { api, kit, now } = this.cluster;
    const root = this.current!;
    const lifetimeDays = this.intermediateDays;
    const ca = lifetimeDays ? await createIntermediate(root, { lifetimeDays, now }) : root;
    const extraSans = ['a.example.com', '10.0.0.5'];
    const wanted = wantedLeaves({ ...kit, tls: { ...kit.tls, extraSans } });
    putLeaf(api, 'company', ca, root.certificate);
    for (const role of ROLES)
      putLeaf(api, `my-${role}`, await signWithChain(ca, wanted[role], now), root.certificate);
  }

  /** The CA that the configured issuer would sign with next, as a bundle. */
  signer(): Side {
    const { api, kit } = this.cluster;
    const isOutside = kit.tls.provided !== undefined || Boolean(kit.tls.certManager?.issuerName);
    const { pair } = storedLeaf(api.peek(SECRETS, isOutside ? 'company' : 'binnacle-ca'))!;
    return { pair, bundle: pair.certificate };
  }
}
