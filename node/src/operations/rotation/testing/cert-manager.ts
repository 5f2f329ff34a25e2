// A stand-in for cert-manager with CA and SelfSigned issuers. test/kubernetes/cert-manager checks
// that it behaves as the real controllers do.
import type { KitFile } from '../../cluster-config/index.ts';
import {
  CERTIFICATES,
  SECRETS,
  issuedSecretName,
  runTimeMetadata,
  type Certificate,
  type Secret,
} from '../../kubernetes/index.ts';
import { clientUser } from '../../../store/server-flags/client-state.ts';
import {
  createAuthority,
  readAuthority,
  renewAuthority,
  type Pair,
} from '../../../foundation/pki/index.ts';
import { pathOf } from '../../../foundation/platform/x509/path.ts';
import { base64, storedLeaf } from '../entries.ts';
import { commonNameOf, leafCertificate, readableCertificates } from '../certificates.ts';
import { keyMatches } from '../checks.ts';
import { ROLES, authoritySecret, probeSecret, sourceNames, wantedLeaves } from '../names.ts';
import { signWithChain } from './company-pki.ts';
import type { MemoryApi } from '../../kubernetes/testing/memory-api.ts';

export interface CertificateSpec {
  readonly secretName: string;
  readonly commonName: string;
  readonly dnsNames?: readonly string[];
  /** A CA is self-signed and keeps its key. */
  readonly isCA?: boolean;
  /** Such as `24h`. */
  readonly duration: string;
  /** An Issuer signs with the CA in the Secret of the same name. */
  readonly issuerRef: { readonly name: string };
  readonly secretTemplate?: { readonly labels: Readonly<Record<string, string>> };
}

export class CertManager {
  private readonly api: MemoryApi;
  /** By Certificate: the spec and the key of its last request. */
  private readonly requests = new Map<string, string>();

  constructor(api: MemoryApi) {
    this.api = api;
  }

  /** Replaces the Certificates with those of a configuration, as the deployment tool does. */
  deploy(kit: KitFile): void {
    const specs = specsOf(kit);
    for (const { metadata } of this.api.all(CERTIFICATES)) {
      const owner = metadata.ownerReferences?.[0] as { name: string } | undefined; // set by the job
      if (!specs.has(owner?.name ?? metadata.name!)) this.api.remove(CERTIFICATES, metadata.name!);
    }
    for (const [name, spec] of specs)
      this.api.put(CERTIFICATES, { metadata: { namespace: kit.namespace, name }, spec });
  }

  /** @param isReached picks the Certificates that the controller gets to in this pass */
  async issue(now: Date, isReached: () => boolean = () => true): Promise<void> {
    for (const certificate of this.api.all(CERTIFICATES))
      if (this.isDue(certificate, now) && isReached()) await this.reissue(certificate, now);
  }

  private isDue({ metadata, spec }: Certificate, now: Date): boolean {
    const leaf = storedLeaf(this.api.peek(SECRETS, spec.secretName));
    const certificate = leafCertificate(leaf);
    if (leaf === undefined || certificate === undefined) return true;
    const lastThirdMs = (daysOf(spec as CertificateSpec) * 24 * 3_600_000) / 3; // see deploy
    if (certificate.validToDate.getTime() - now.getTime() < lastThirdMs) return true;
    const last = this.requests.get(metadata.name!);
    if (last === undefined) return commonNameOf(leaf) !== spec.commonName;
    return last !== JSON.stringify([spec, leaf.pair.key]);
  }

  private async reissue(certificate: Certificate, now: Date): Promise<void> {
    const spec = certificate.spec as CertificateSpec; // see deploy
    const issued = await (spec.isCA === true ? this.selfSign(spec, now) : this.sign(spec, now));
    if (issued === undefined) return;
    const before: Secret | undefined = this.api.peek(SECRETS, spec.secretName);
    const texts = { 'tls.crt': issued.certificate, 'tls.key': issued.key, 'ca.crt': issued.ca };
    this.api.put(SECRETS, {
      metadata: {
        namespace: certificate.metadata.namespace ?? '',
        name: spec.secretName,
        labels: { ...before?.metadata.labels, ...spec.secretTemplate?.labels },
        annotations: {
          ...before?.metadata.annotations,
          'cert-manager.io/issuer-name': spec.issuerRef.name,
          'cert-manager.io/issuer-kind': 'Issuer',
        },
      },
      data: { ...before?.data, ...base64(texts) },
    });
    this.requests.set(certificate.metadata.name!, JSON.stringify([spec, issued.key]));
  }

  private async selfSign(spec: CertificateSpec, now: Date): Promise<Pair & { ca: string }> {
    const subject = `CN=${spec.commonName}`;
    const terms = { lifetimeDays: daysOf(spec), now };
    const held = this.pairIn(spec.secretName);
    const pair = held
      ? {
          ...held,
          certificate: await renewAuthority({ ...(await readAuthority(held)), subject }, terms),
        }
      : await createAuthority(subject, terms);
    return { ...pair, ca: pair.certificate };
  }

  private async sign(spec: CertificateSpec, now: Date) {
    const ca = this.pairIn(spec.issuerRef.name);
    if (ca === undefined) return undefined;
    const wanted = {
      commonName: spec.commonName,
      subjectNames: spec.dnsNames ?? [],
      usages: ['server', 'client'] as const,
      lifetimeDays: daysOf(spec),
    };
    const held = storedLeaf(this.api.peek(SECRETS, spec.issuerRef.name))!;
    const top = pathOf(readableCertificates(ca.certificate), readableCertificates(held.bundle));
    return { ...(await signWithChain(ca, wanted, now)), ca: String(top.at(-1)) };
  }

  private pairIn(secret: string): Pair | undefined {
    const pair = storedLeaf(this.api.peek(SECRETS, secret))?.pair;
    return pair !== undefined && keyMatches(pair) ? pair : undefined;
  }
}

const daysOf = ({ duration }: CertificateSpec): number => Number.parseInt(duration) / 24;

function specsOf(kit: KitFile): Map<string, CertificateSpec> {
  const { name, tls, clients = [] } = kit;
  const specs = new Map<string, CertificateSpec>();
  if (tls.certManager === undefined) return specs;
  const ca = authoritySecret(kit);
  const common = {
    duration: `${tls.certificateLifetimeDays * 24}h`,
    issuerRef: { name: tls.certManager.issuerName || ca },
    secretTemplate: runTimeMetadata({ name }),
  };
  if (tls.certManager.issuerName === '')
    specs.set(ca, {
      ...common,
      secretName: ca,
      commonName: `${name} CA`,
      isCA: true,
      duration: `${tls.caLifetimeDays * 24}h`,
      issuerRef: { name: `${ca}-selfsigned` },
    });
  for (const role of [...ROLES, 'probe'] as const) {
    const { commonName, subjectNames } = wantedLeaves(kit)[role === 'probe' ? 'server' : role];
    const secretName = role === 'probe' ? probeSecret(kit) : sourceNames(kit)[role];
    specs.set(`${name}-${role}-tls`, { ...common, secretName, commonName, dnsNames: subjectNames });
  }
  for (const client of tls.mode === 'mutual' ? clients : []) {
    const secretName = issuedSecretName(name, client.name);
    const commonName = clientUser(client.name, client.credentialGeneration);
    specs.set(secretName, { ...common, secretName, commonName });
  }
  return specs;
}
