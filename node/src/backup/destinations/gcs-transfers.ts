// The large transfers of Google Cloud Storage. The SDK's download hangs when a connection closes
// early. Its upload has one retry budget for the whole object, and fails if the response to the
// last part is lost.
import type { Agent, IncomingMessage, OutgoingHttpHeaders } from 'node:http';
import https from 'node:https';
import { http, readText, responseTo } from '../../platform/http.ts';
import type { Download, Part } from './cloud-service.ts';

const RESUME_INCOMPLETE = 308;
const MAX_MESSAGE_BYTES = 1 << 20;

export class GcsTransfers {
  private readonly httpAgent;
  private readonly httpsAgent;

  constructor(proxyUrl: string | undefined) {
    const proxyEnv = proxyUrl === undefined ? {} : { HTTP_PROXY: proxyUrl, HTTPS_PROXY: proxyUrl };
    this.httpAgent = new http.Agent({ keepAlive: true, proxyEnv });
    this.httpsAgent = new https.Agent({ keepAlive: true, proxyEnv });
  }

  /**
   * The session URL authorizes the request. The service ignores bytes that it already has, and may
   * keep only the start of a part.
   */
  async sendPart({ uploadId, offset, bytes, isLast }: Part, signal: AbortSignal): Promise<void> {
    const end = offset + bytes.length;
    for (let from = offset; from < end;) {
      const headers = { 'content-range': `bytes ${from}-${end - 1}/${isLast ? end : '*'}` };
      const response = await this.send(uploadId, headers, signal, bytes.subarray(from - offset));
      const { statusCode = 0 } = response;
      if (statusCode >= 300 && statusCode !== RESUME_INCOMPLETE) throw await errorOf(response);
      const body = await readText(response, MAX_MESSAGE_BYTES);
      if (statusCode < 300) {
        const { size } = JSON.parse(body) as { size?: string }; // the object's metadata
        if (isLast && Number(size) === end) return;
        throw new Error(`the upload ended with ${size} bytes instead of ${end}`);
      }
      const stored = Number(response.headers.range?.split('-')[1] ?? -1) + 1;
      if (!(stored > from) || (isLast && stored >= end))
        throw new Error(`the upload does not advance beyond byte ${stored}`);
      from = stored;
    }
  }

  async download(
    url: string,
    from: number,
    authorization: OutgoingHttpHeaders,
    signal: AbortSignal,
  ): Promise<Download> {
    const headers = { ...authorization, ...(from > 0 && { range: `bytes=${from}-` }) };
    const body = await this.send(url, headers, signal);
    if (body.statusCode !== 200 && body.statusCode !== 206) throw await errorOf(body);
    return { body, isRange: body.statusCode === 206 };
  }

  agentFor(url: string): Agent {
    return url.startsWith('https:') ? this.httpsAgent : this.httpAgent;
  }

  private send(url: string, headers: OutgoingHttpHeaders, signal: AbortSignal, body?: Buffer) {
    const method = body === undefined ? 'GET' : 'PUT';
    const options = { method, headers, signal, agent: this.agentFor(url) };
    const request = (url.startsWith('https:') ? https : http).request(url, options);
    return responseTo(request.end(body));
  }
}

/** In the form of the SDK's errors. */
async function errorOf(response: IncomingMessage): Promise<Error> {
  const text = await readText(response, MAX_MESSAGE_BYTES);
  return Object.assign(new Error(text || response.statusMessage), { code: response.statusCode });
}
