// Stores backups in S3, Azure Blob Storage or Google Cloud Storage.
import { backupOf } from '../manifest.ts';
import { inPieces } from '../pieces.ts';
import { CloudRequests, DEFAULT_TIMING, type Timing } from './cloud-requests.ts';
import type { CloudService, Download, Part } from './cloud-service.ts';
import type { Destination, Listing } from './destination.ts';
import { pagedListing } from './paged-listing.ts';

/** A multiple of 256 KiB, as Google requires. Azure's 50,000 blocks hold 780 GiB. */
const PART_BYTES = 16 << 20;
/**
 * Azure and Google start a listing at a name, not after it. Appending this character skips the name
 * itself, because none of Binnacle's names continues with a lower one.
 */
const SUCCESSOR = '!';
/** A large upload can take long, and S3 does not report when its last part arrived. */
const UPLOAD_AGE_MS = 24 * 60 * 60_000;

export class CloudDestination implements Destination {
  readonly label: string;
  private readonly service: CloudService;
  private readonly prefix: string;
  private readonly requests: CloudRequests;

  constructor(service: CloudService, timing: Partial<Timing> = {}) {
    this.label = service.label;
    this.service = service;
    this.prefix = service.prefix === '' ? '' : `${service.prefix}/`;
    this.requests = new CloudRequests(service, { ...DEFAULT_TIMING, ...timing });
  }

  async prepare(): Promise<void> {
    const request = { prefix: this.prefix, from: undefined, limit: 1, token: undefined };
    await this.requests.send('reach', (client, signal) => client.list(request, signal));
  }

  openListing(): Listing {
    const { prefix } = this;
    return pagedListing(async ({ after, limit, token }) => {
      const from = after === '' ? undefined : prefix + after + SUCCESSOR;
      const page = await this.requests.send('list', (client, signal) =>
        client.list({ prefix, from, limit, token }, signal),
      );
      const objects = page.objects.map((one) => ({ ...one, name: one.name.slice(prefix.length) }));
      return { objects, token: page.token };
    }, !this.service.cannotSeek);
  }

  async write(name: string, content: AsyncIterable<Uint8Array>): Promise<void> {
    const key = this.prefix + name;
    const { partBytes = PART_BYTES, parallelParts = 1 } = this.service;
    const sending: Promise<void>[] = [];
    let uploadId: string | undefined;
    let index = 0;
    try {
      for await (const { bytes, isLast } of inPieces(content, partBytes)) {
        if (index === 0 && isLast) return await this.put(name, bytes);
        uploadId ??= await this.requests.send('write', (client, signal) =>
          client.startUpload(key, signal),
        );
        if (isLast) await Promise.all(sending);
        sending.push(
          this.sendPart({ key, uploadId, index, offset: index * partBytes, bytes, isLast }),
        );
        if (sending.length === parallelParts) await sending.shift();
        index++;
      }
      await Promise.all(sending);
    } catch (error) {
      await Promise.allSettled(sending);
      // Otherwise a later sweep aborts it.
      if (uploadId !== undefined) await this.abort(key, uploadId).catch(() => {});
      throw error;
    }
  }

  /**
   * Writes in one request, because two archivers may write the same name. On Azure, one archiver's
   * commit would discard the other's blocks.
   */
  put(name: string, content: Uint8Array): Promise<void> {
    const bytes = Buffer.from(content.buffer, content.byteOffset, content.length);
    return this.requests.send(
      'write',
      (client, signal) => client.put(this.prefix + name, bytes, signal),
      { bodyBytes: bytes.length },
    );
  }

  get(name: string, onProgress?: () => void): Promise<Uint8Array> {
    return this.requests.send('read', async (client, signal) => {
      const { body } = await client.download(this.prefix + name, 0, signal);
      const pieces: Buffer[] = [];
      // No encoding is set.
      for await (const piece of body as AsyncIterable<Buffer>) {
        pieces.push(piece);
        onProgress?.();
      }
      return Buffer.concat(pieces);
    });
  }

  async *read(name: string, from: number): AsyncGenerator<Uint8Array, void, undefined> {
    const download = await this.requests.send('read', (client, signal) =>
      client.download(this.prefix + name, from, signal),
    );
    try {
      yield* this.piecesOf(download, from);
    } catch (error) {
      throw this.requests.explain('read', error);
    }
  }

  async remove(name: string): Promise<void> {
    await this.requests.send('delete from', (client, signal) =>
      client.remove(this.prefix + name, signal),
    );
  }

  /** Azure and Google hide an unfinished upload, and discard it after a week. */
  async sweep(agreedMs: () => Promise<number>): Promise<number> {
    const { prefix } = this;
    const uploads = await this.requests.send('list', async (client, signal) =>
      client.listUploads?.(prefix, signal),
    );
    let swept = 0;
    for (const { key, uploadId, startedAtMs } of uploads ?? []) {
      // Other programs may upload to the same bucket.
      if (!key.startsWith(prefix) || backupOf(key.slice(prefix.length)) === undefined) continue;
      const expiryMs = startedAtMs + UPLOAD_AGE_MS;
      if (expiryMs > Date.now() || expiryMs > (await agreedMs())) continue;
      if (await this.abort(key, uploadId)) swept++;
    }
    return swept;
  }

  close(): void {
    this.service.close?.();
  }

  private sendPart(part: Part): Promise<void> {
    const sent = this.requests.send('write', (client, signal) => client.sendPart(part, signal), {
      bodyBytes: part.bytes.length,
      processingMs: part.isLast ? this.service.assemblyMs : 0,
    });
    sent.catch(() => {}); // it may fail before it is awaited
    return sent;
  }

  private abort(key: string, uploadId: string): Promise<boolean | undefined> {
    return this.requests.send('delete from', async (client, signal) =>
      client.abortUpload?.(key, uploadId, signal),
    );
  }

  private async *piecesOf({ body, isRange }: Download, from: number): AsyncGenerator<Buffer> {
    // A proxy may ignore the range.
    let skip = isRange ? 0 : from;
    const pieces = (body as AsyncIterable<Buffer>)[Symbol.asyncIterator](); // no encoding is set
    try {
      for (;;) {
        const next = await this.requests.receive(pieces.next());
        if (next.done === true) return;
        if (skip < next.value.length) yield next.value.subarray(skip);
        skip = Math.max(skip - next.value.length, 0);
      }
    } finally {
      body.destroy();
    }
  }
}
