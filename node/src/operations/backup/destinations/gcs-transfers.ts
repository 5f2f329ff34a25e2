// The large transfers of Google Cloud Storage. The SDK's download hangs when a connection closes
// early. Its upload has one retry budget for the whole object, and fails if the response to the
// last part is lost. Its upload in one request hides its progress.
import { createHash, randomUUID } from 'node:crypto';
import type { Agent, IncomingMessage, OutgoingHttpHeaders } from 'node:http';
import https from 'node:https';
import { http, readText, responseTo } from '../../../foundation/platform/http.ts';
import type { Download, Part } from './cloud-service.ts';
import { inSlices } from './stall-limit.ts';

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

  /** A multipart request, so that the service checks the hash. */
  async put(url: string, bytes: Buffer, authorization: OutgoingHttpHeaders, signal: AbortSignal) {
    const boundary = randomUUID();
    const metadata = JSON.stringify({ md5Hash: createHash('md5').update(bytes).digest('base64') });
    const start = (type: string): string => `--${boundary}\r\nContent-Type: ${type}\r\n\r\n`;
    const body = Buffer.concat([
      Buffer.from(
        `${start('application/json')}${metadata}\r\n${start('application/octet-stream')}`,
      ),
      bytes,
      Buffer.from(`\r\n--${boundary}--`),
    ]);
    const headers = { ...authorization, 'content-type': `multipart/related; boundary=${boundary}` };
    const response = await this.send('POST', url, headers, signal, body);
    if (response.statusCode !== 200) throw await errorOf(response);
    await readText(response, MAX_MESSAGE_BYTES);
  }

  /**
   * The session URL authorizes the request. The service ignores bytes that it already has, and may
   * keep only the start of a part.
   */
  async sendPart({ uploadId, offset, bytes, isLast }: Part, signal: AbortSignal): Promise<void> {
    const end = offset + bytes.length;
    for (let from = offset; from < end;) {
      const headers = { 'content-range': `bytes ${from}-${end - 1}/${isLast ? end : '*'}` };
      const rest = bytes.subarray(from - offset);
      const response = await this.send('PUT', uploadId, headers, signal, rest);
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
    const body = await this.send('GET', url, headers, signal);
    if (body.statusCode !== 200 && body.statusCode !== 206) throw await errorOf(body);
    return { body, isRange: body.statusCode === 206 };
  }

  agentFor(url: string): Agent {
    return url.startsWith('https:') ? this.httpsAgent : this.httpAgent;
  }

  private send(
    method: string,
    url: string,
    headers: OutgoingHttpHeaders,
    signal: AbortSignal,
    body?: Buffer,
  ) {
    const options = { method, headers, signal, agent: this.agentFor(url) };
    const request = (url.startsWith('https:') ? https : http).request(url, options);
    if (body === undefined) return responseTo(request.end());
    return responseTo(inSlices(body).pipe(request.setHeader('content-length', body.length)));
  }
}

/** In the form of the SDK's errors. */
async function errorOf(response: IncomingMessage): Promise<Error> {
  const text = await readText(response, MAX_MESSAGE_BYTES);
  const { message = text || response.statusMessage, errors } = detailsIn(text);
  return Object.assign(new Error(message), { code: response.statusCode, errors });
}

function detailsIn(text: string): { readonly message?: string; readonly errors?: unknown } {
  try {
    return (JSON.parse(text) as { error?: object }).error ?? {}; // all fields are optional
  } catch {
    return {};
  }
}
