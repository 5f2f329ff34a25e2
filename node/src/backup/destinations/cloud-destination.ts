// Stores backups in Azure Blob Storage or Google Cloud Storage.
import { buffer } from 'node:stream/consumers';
import { inPieces } from '../pieces.ts';
import { CloudRequests, DEFAULT_TIMING, type Timing } from './cloud-requests.ts';
import type { CloudService, Download } from './cloud-service.ts';
import type { Destination, Listing } from './destination.ts';
import { pagedListing } from './paged-listing.ts';

/** A multiple of 256 KiB, as Google requires. Azure's 50,000 blocks hold 780 GiB. */
const PART_BYTES = 16 << 20;
/**
 * Both services start a listing at a name, not after it. Appending this character skips the name
 * itself, because none of Binnacle's names continues with a lower one.
 */
const SUCCESSOR = '!';

export class CloudDestination implements Destination {
  readonly label: string;
  private readonly prefix: string;
  private readonly requests: CloudRequests;

  constructor(service: CloudService, timing: Partial<Timing> = {}) {
    this.label = service.label;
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
    });
  }

  async write(name: string, content: AsyncIterable<Uint8Array>): Promise<void> {
    const key = this.prefix + name;
    let uploadId: string | undefined;
    let index = 0;
    for await (const { bytes, isLast } of inPieces(content, PART_BYTES)) {
      if (index === 0 && isLast) return this.put(name, bytes);
      uploadId ??= await this.requests.send('write', (client) => client.startUpload(key));
      const part = { key, uploadId, index, offset: index * PART_BYTES, bytes, isLast };
      await this.requests.send(
        'write',
        (client, signal) => client.sendPart(part, signal),
        bytes.length,
      );
      index++;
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
      bytes.length,
    );
  }

  get(name: string): Promise<Uint8Array> {
    return this.requests.repeat('read', async (client) => {
      const download = await this.requests.timed((signal) =>
        client.download(this.prefix + name, 0, signal),
      );
      return buffer(this.piecesOf(download, 0));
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

  /** Both services hide an unfinished upload, and discard it after a week. */
  async sweep(): Promise<number> {
    return 0;
  }

  close(): void {}

  private async *piecesOf({ body, isRange }: Download, from: number): AsyncGenerator<Buffer> {
    // A proxy may ignore the range.
    let skip = isRange ? 0 : from;
    const pieces = (body as AsyncIterable<Buffer>)[Symbol.asyncIterator](); // no encoding is set
    try {
      for (;;) {
        const next = await this.requests.timed(() => pieces.next());
        if (next.done === true) return;
        if (skip < next.value.length) yield next.value.subarray(skip);
        skip = Math.max(skip - next.value.length, 0);
      }
    } finally {
      body.destroy();
    }
  }
}
