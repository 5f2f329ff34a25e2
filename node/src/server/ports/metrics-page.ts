// GET /metrics. Key prefixes are user data, so while authentication is enabled only root sees the
// series that name them.
import { Registry } from 'prom-client';
import type { HttpRequest } from '../../rpc/index.ts';
import type { Member } from '../member/member.ts';
import type { Metrics } from '../metrics/metrics.ts';
import { registerUsageMetrics, type Usage } from '../../policy/index.ts';
import { SharedText } from './shared-text.ts';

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

  async textFor(request: HttpRequest): Promise<string> {
    return ((await this.maySeePrefixes(request)) ? this.withPrefixes : this.withoutPrefixes).get();
  }

  /**
   * An invalid token still gets all other metrics, so that monitoring survives an expired token.
   */
  private async maySeePrefixes({ headers, certificateCommonName }: HttpRequest): Promise<boolean> {
    const { access, config } = this.member;
    if (config.metricsPublicPrefixes) return true;
    const header = (name: string) => (name === 'authorization' ? headers[name] : undefined);
    return access.requireRoot({ header, certificateCommonName }).then(
      () => true,
      () => false,
    );
  }
}
