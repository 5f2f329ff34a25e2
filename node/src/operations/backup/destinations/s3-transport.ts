// Sends the AWS SDK's requests, each directly or through the proxy that the environment names for
// its host.
import { Agent as HttpsAgent } from 'node:https';
import { NodeHttpHandler } from '@smithy/node-http-handler';
import { http } from '../../../foundation/platform/http.ts';
import { proxyFor, type ProxySetting } from '../../../foundation/platform/proxy-settings.ts';
import { messageOf } from '../../../foundation/base/index.ts';
import { BackupError } from '../errors.ts';
import { inSlices } from './stall-limit.ts';

const CONNECT_TIMEOUT_MS = 5_000;

type Handle = NodeHttpHandler['handle'];

export class S3Transport {
  /** The proxy of the latest request, for error messages. */
  lastProxy: ProxySetting | undefined;
  /** By proxy URL; the empty string is for direct connections. */
  private readonly handlers = new Map<string, NodeHttpHandler>();

  async handle(...[request, options]: Parameters<Handle>): ReturnType<Handle> {
    try {
      this.lastProxy = proxyFor(request, process.env);
    } catch (error) {
      throw new BackupError('Destination', messageOf(error));
    }
    const proxyUrl = this.lastProxy?.url.href ?? '';
    const handler = this.handlers.get(proxyUrl) ?? this.createHandler(proxyUrl);
    this.handlers.set(proxyUrl, handler);
    // Only now, because the SDK does not sign the content of a stream.
    if (request.body instanceof Uint8Array) request.body = inSlices(request.body);
    return await handler.handle(request, options);
  }

  destroy(): void {
    for (const handler of this.handlers.values()) handler.destroy();
  }

  private createHandler(proxyUrl: string): NodeHttpHandler {
    const proxyEnv = proxyUrl === '' ? {} : { HTTP_PROXY: proxyUrl, HTTPS_PROXY: proxyUrl };
    const options = { keepAlive: true, proxyEnv };
    // Pass agents rather than their options. Otherwise the SDK sends large uploads through a new
    // agent, which bypasses the proxy.
    return new NodeHttpHandler({
      connectionTimeout: CONNECT_TIMEOUT_MS,
      httpAgent: new http.Agent(options),
      // NODE_EXTRA_CA_CERTS may hold only an intermediate CA.
      httpsAgent: new HttpsAgent({ ...options, allowPartialTrustChain: true }),
    });
  }
}
