// GET /metrics. Key prefixes are user data, so only a caller who may read every key sees the series
// that name them.
import { Registry } from 'prom-client';
import type { HttpRequest } from '../../rpc/index.ts';
import type { Member } from '../member/member.ts';
import type { Metrics } from '../metrics/metrics.ts';
import { registerUsageMetrics, type Usage } from '../../policy/index.ts';
import { SharedText } from './shared-text.ts';

export type Port = 'client' | 'metrics';

interface MetricsPageDeps {
  readonly member: Member;
  readonly metrics: Metrics;
  readonly usage: Usage;
}

export class MetricsPage {
  private readonly member: Member;
  private readonly withPrefixes: SharedText;
  /** Declares the same prefix metrics, without any series. */
  private readonly withoutPrefixes: SharedText;

  constructor({ member, metrics, usage }: MetricsPageDeps) {
    const pageWith = (prefixes: Parameters<typeof registerUsageMetrics>[1]): SharedText => {
      const registry = new Registry();
      registerUsageMetrics(registry, prefixes);
      const text = async () => (await Promise.all([metrics.text(), registry.metrics()])).join('\n');
      return new SharedText(text, member.world.clock);
    };
    this.member = member;
    this.withPrefixes = pageWith((limit) => usage.prefixes(limit));
    this.withoutPrefixes = pageWith(() => Promise.resolve([]));
  }

  async textFor(request: HttpRequest, port: Port): Promise<string> {
    const maySee = await this.maySeePrefixes(request, port);
    return (maySee ? this.withPrefixes : this.withoutPrefixes).get();
  }

  /**
   * An invalid token still gets all other metrics, so that monitoring survives an expired token.
   */
  private async maySeePrefixes(
    { headers, certificateCommonName }: HttpRequest,
    port: Port,
  ): Promise<boolean> {
    const { access, config } = this.member;
    if (config.metricsPublicPrefixes) return true;
    // Without users, the right to read keys is the right to connect to a port that serves them.
    const servesKeys =
      port === 'client' && (config.enableGrpcGateway || config.listenClientHttpUrls.length === 0);
    if (!access.isEnabled) return servesKeys || certificateCommonName !== undefined;
    const header = (name: string) => (name === 'authorization' ? headers[name] : undefined);
    return access.requireRoot({ header, certificateCommonName }).then(
      () => true,
      () => false,
    );
  }
}
