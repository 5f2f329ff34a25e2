// GET /metrics. Key prefixes are user data, so only a caller who may read every key sees the series
// that name them. The names and addresses of clients are shown only to an administrator.
import { Registry } from 'prom-client';
import type { HttpRequest } from '../../rpc/index.ts';
import type { Member } from '../member/member.ts';
import type { Metrics } from '../metrics/metrics.ts';
import { registerUsageMetrics, type Usage } from '../../accounting/index.ts';
import type { Certificates } from '../../tls/index.ts';
import { withoutNames } from '../../../foundation/wire/client-certificates.ts';
import { registerOutdatedClientMetrics } from '../metrics/certificate-metrics.ts';
import { isAdministrator } from './administrator.ts';
import { SharedText } from './shared-text.ts';

export type Port = 'client' | 'metrics';

interface MetricsPageDeps {
  readonly member: Member;
  readonly metrics: Metrics;
  readonly usage: Usage;
  readonly certificates: Certificates;
}

export class MetricsPage {
  private readonly member: Member;
  private readonly certificates: Certificates;
  private readonly withPrefixes: SharedText;
  /** Declares the same prefix metrics, without any series. */
  private readonly withoutPrefixes: SharedText;

  constructor({ member, metrics, usage, certificates }: MetricsPageDeps) {
    const pageWith = (prefixes: Parameters<typeof registerUsageMetrics>[1]): SharedText => {
      const registry = new Registry();
      registerUsageMetrics(registry, prefixes);
      const text = async () => (await Promise.all([metrics.text(), registry.metrics()])).join('\n');
      return new SharedText(text, member.world.clock);
    };
    this.member = member;
    this.certificates = certificates;
    this.withPrefixes = pageWith((limit) => usage.prefixes(limit));
    this.withoutPrefixes = pageWith(() => Promise.resolve([]));
  }

  /**
   * An invalid token still gets all other metrics, so that monitoring survives an expired token.
   */
  async textFor(request: HttpRequest, port: Port): Promise<string> {
    const isAdmin = await isAdministrator(this.member, request);
    const page = isAdmin || this.arePrefixesPublic(port) ? this.withPrefixes : this.withoutPrefixes;
    return `${await page.get()}\n${await this.outdatedClients(isAdmin)}`;
  }

  private outdatedClients(withNames: boolean): Promise<string> {
    const registry = new Registry();
    const clients = this.certificates.live?.clients.report();
    const shown = clients && !withNames ? withoutNames(clients) : clients;
    registerOutdatedClientMetrics(registry, () => shown?.outdated ?? []);
    return registry.metrics();
  }

  private arePrefixesPublic(port: Port): boolean {
    const { access, config } = this.member;
    // Without users, the right to read keys is the right to connect to a port that serves them.
    const servesKeys =
      port === 'client' && (config.enableGrpcGateway || config.listenClientHttpUrls.length === 0);
    return config.metricsPublicPrefixes || (!access.isEnabled && servesKeys);
  }
}
