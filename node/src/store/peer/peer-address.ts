// Where and how to reach one peer.
import { present, textFromUtf8, type MemberId } from '../../foundation/base/index.ts';
import { handshakeErrorOf, isCertificateError } from '../../foundation/platform/x509/rejection.ts';
import type { CertificateError } from '../../foundation/wire/member-states.ts';
import type { TransportContext } from './context.ts';
import type { PeerResponse } from './http-client.ts';

/**
 * Stands in for a URL that cannot be parsed, such as `http://:2380`. etcd accepts such URLs, and
 * one in the log must not crash the members that apply it.
 */
const UNREACHABLE_URL = 'http://0.0.0.0:0';

export class PeerAddress {
  readonly context: TransportContext;
  readonly id: MemberId;
  advertised: readonly string[] = [];
  /** Set while the latest dial of a stream has failed because of a certificate. */
  certificateError: CertificateError | undefined;
  /** The URLs that have failed, the most recent last. */
  private failures: string[] = [];

  constructor(context: TransportContext, id: MemberId, urls: readonly string[]) {
    this.context = context;
    this.id = id;
    this.set(urls);
  }

  set(urls: readonly string[]): void {
    this.advertised = urls.map((url) => (URL.canParse(url) ? url : UNREACHABLE_URL));
    this.failures = [];
  }

  /** In order of preference. The TLS policy can change them at any time. */
  get urls(): readonly string[] {
    return this.context.tls?.dialUrls?.(this.advertised) ?? this.advertised;
  }

  /** The first URL that has not failed, or else the one that failed longest ago. */
  get best(): string {
    const rank = (url: string): number => this.failures.indexOf(url);
    return present(this.urls.toSorted((a, b) => rank(a) - rank(b))[0], 'a peer has a URL');
  }

  record(url: string, hasWorked: boolean): void {
    this.failures = this.failures.filter((other) => other !== url);
    if (!hasWorked) this.failures.push(url);
  }

  recordDial(url: string, error: Error | undefined): void {
    this.record(url, error === undefined);
    const reason = isCertificateError(error) ? handshakeErrorOf(error) : undefined;
    this.certificateError = reason === undefined ? undefined : { url, error: reason };
  }

  /**
   * Posts to the best URL.
   * @throws Error unless the peer accepts the request
   */
  async deliver(post: (url: string) => Promise<PeerResponse>): Promise<void> {
    const url = this.best;
    const { status, body } = await post(url).catch((error: unknown) => {
      this.record(url, false);
      throw error;
    });
    // etcd responds to an unknown path with 404, which is no fault of the URL.
    if (status !== 404) this.record(url, status === 204);
    if (status === 204) return;
    const text = textFromUtf8(body)?.trim() ?? '';
    // A proxy can respond with 403 too.
    if (status === 403 && text.includes('removed member')) this.context.selfRemoved();
    throw new Error(`${url} responded with status ${status}: ${text}`);
  }
}
