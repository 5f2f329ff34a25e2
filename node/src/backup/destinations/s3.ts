// Stores backups in Amazon S3 or an S3-compatible service.
import { createHash } from 'node:crypto';
import { Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  AbortMultipartUploadCommand,
  DeleteObjectCommand,
  GetObjectCommand,
  HeadObjectCommand,
  ListMultipartUploadsCommand,
  ListObjectsV2Command,
  PutObjectCommand,
  S3Client,
  type ListMultipartUploadsCommandInput,
  type ListObjectsV2CommandInput,
  type ListObjectsV2CommandOutput,
  type S3ClientConfig,
} from '@aws-sdk/client-s3';
import { Upload } from '@aws-sdk/lib-storage';
import { loadConfig } from '@smithy/core/config';
import { asError } from '../../base/index.ts';
import type { Destination, Listing } from './destination.ts';
import { backupOf } from '../manifest.ts';
import { awsCredentials } from './s3-credentials.ts';
import { NotS3Error, explainS3, isMissing } from './s3-errors.ts';
import { addRetries, retryDelayMs } from './s3-retries.ts';
import { pagedListing } from './paged-listing.ts';
import { S3Transport } from './s3-transport.ts';
import { s3UrlOf, type S3Location } from './s3-url.ts';

/** Attempts per request, with backoff. Only the failed part of an upload is retried. */
const MAX_ATTEMPTS = 6;
/**
 * An idle timeout, so that slow connections are not cut off. Some servers send nothing while they
 * assemble a multipart upload.
 */
const SILENCE_TIMEOUT_MS = 5 * 60_000;
/** Concurrent part uploads. At most this many parts are buffered, plus the one being filled. */
const PARALLEL_PARTS = 2;
/** A large upload can take long, and S3 does not report when its last part arrived. */
const UPLOAD_AGE_MS = 24 * 60 * 60_000;
/** The SDK requires a region even for servers that ignore it. */
const DEFAULT_REGION = 'us-east-1';

export class S3Destination implements Destination {
  readonly label: string;
  private readonly place: S3Location;
  private readonly transport: S3Transport;
  private readonly client: S3Client;

  constructor(place: S3Location, silenceTimeoutMs = SILENCE_TIMEOUT_MS, outageMs = 0) {
    this.place = place;
    this.label = s3UrlOf(place);
    this.transport = new S3Transport(silenceTimeoutMs);
    this.client = new S3Client(configOf(place, this.transport));
    if (!isDirectoryBucket(place)) sendMd5(this.client);
    addRetries(this.client, outageMs);
  }

  prepare(): Promise<void> {
    return this.attempt('reach', async () => {
      await this.listPage({ MaxKeys: 1 });
    });
  }

  openListing(): Listing {
    const listing = pagedListing(async ({ after, limit, token }) => {
      const page = await this.listPage({
        Delimiter: '/',
        MaxKeys: limit,
        ...(after === '' ? {} : { StartAfter: this.key(after) }),
        ...(token === undefined ? {} : { ContinuationToken: token }),
      });
      const objects = (page.Contents ?? []).map(({ Key = '', Size = 0, LastModified }) => ({
        name: Key.slice(this.key('').length),
        bytes: Size,
        modifiedAtMs: LastModified?.getTime() ?? 0,
      }));
      return { objects, token: page.IsTruncated === true ? page.NextContinuationToken : undefined };
    }, !isDirectoryBucket(this.place));
    return (after, limit) => this.attempt('list', () => listing(after, limit));
  }

  async write(name: string, content: AsyncIterable<Uint8Array>): Promise<void> {
    const source = new Source(content);
    const body = Readable.from(source, { objectMode: false });
    try {
      await new Upload({
        client: this.client,
        params: { ...this.target(name), ...this.encryption(), Body: body },
        partSize: this.place.partBytes,
        queueSize: PARALLEL_PARTS,
      }).done();
    } catch (error) {
      body.destroy();
      if (source.problem !== undefined) throw source.problem;
      // If the final response was lost, the retry fails because the upload no longer exists.
      if (source.isRead && (await this.holds(name, source.bytes))) return;
      throw explainS3('write', error, this.place, this.transport.lastProxy);
    }
  }

  put(name: string, content: Uint8Array): Promise<void> {
    return this.attempt('write', async () => {
      await this.client.send(
        new PutObjectCommand({ ...this.target(name), ...this.encryption(), Body: content }),
      );
    });
  }

  get(name: string): Promise<Uint8Array> {
    return this.attempt('read', async () => {
      for (let attempt = 1; ; attempt++) {
        const { Body } = await this.client.send(new GetObjectCommand(this.target(name)));
        try {
          return (await Body?.transformToByteArray()) ?? new Uint8Array(0);
        } catch (error) {
          // The SDK retries requests, but not a response body that is cut short.
          if (attempt === MAX_ATTEMPTS) throw error;
          await sleep(retryDelayMs(attempt));
        }
      }
    });
  }

  async *read(name: string, from: number): AsyncGenerator<Uint8Array, void, undefined> {
    const { Body, ContentRange } = await this.attempt('read', () =>
      this.client.send(
        new GetObjectCommand({
          ...this.target(name),
          ...(from === 0 ? {} : { Range: `bytes=${from}-` }),
        }),
      ),
    );
    const stream = Body as Readable; // on Node, the SDK returns Node streams
    // A proxy may ignore the range, and send the whole object.
    let skip = ContentRange === undefined ? from : 0;
    try {
      for await (const piece of stream as AsyncIterable<Buffer>) {
        if (skip < piece.length) yield piece.subarray(skip);
        skip = Math.max(skip - piece.length, 0);
      }
    } catch (error) {
      throw explainS3('read', error, this.place, this.transport.lastProxy);
    } finally {
      stream.destroy();
    }
  }

  remove(name: string): Promise<void> {
    return this.attempt('delete from', async () => {
      try {
        await this.client.send(new DeleteObjectCommand(this.target(name)));
      } catch (error) {
        // Unlike S3, Google Cloud Storage responds with 404.
        if (!isMissing(error)) throw error;
      }
    });
  }

  sweep(agreedMs: () => Promise<number>): Promise<number> {
    return this.attempt('list', async () => {
      const limit = Date.now() - UPLOAD_AGE_MS;
      const { bucket: Bucket } = this.place;
      const prefix = this.key('');
      let swept = 0;
      let from: Pick<ListMultipartUploadsCommandInput, 'KeyMarker' | 'UploadIdMarker'> = {};
      for (;;) {
        const page = await this.client.send(
          new ListMultipartUploadsCommand({ Bucket, Prefix: prefix, ...from }),
        );
        for (const { Key, UploadId, Initiated } of page.Uploads ?? []) {
          if (Key === undefined || UploadId === undefined) continue;
          // Other programs may upload to the same bucket.
          if (!Key.startsWith(prefix) || backupOf(Key.slice(prefix.length)) === undefined) continue;
          if (Initiated === undefined || Initiated.getTime() > limit) continue;
          if (Initiated.getTime() > (await agreedMs()) - UPLOAD_AGE_MS) continue;
          if (await this.abort(Key, UploadId)) swept++;
        }
        const { NextKeyMarker: KeyMarker, NextUploadIdMarker: UploadIdMarker } = page;
        if (page.IsTruncated !== true || KeyMarker === undefined) return swept;
        from = { KeyMarker, ...(UploadIdMarker === undefined ? {} : { UploadIdMarker }) };
      }
    });
  }

  close(): void {
    this.client.destroy();
  }

  /** Returns false if another process has aborted the upload since the listing. */
  private async abort(Key: string, UploadId: string): Promise<boolean> {
    const { bucket: Bucket } = this.place;
    try {
      await this.client.send(new AbortMultipartUploadCommand({ Bucket, Key, UploadId }));
      return true;
    } catch (error) {
      if (asError(error).name === 'NoSuchUpload') return false;
      throw error;
    }
  }

  private async holds(name: string, bytes: number): Promise<boolean> {
    try {
      const { ContentLength } = await this.client.send(new HeadObjectCommand(this.target(name)));
      return ContentLength === bytes;
    } catch {
      return false;
    }
  }

  private async listPage(
    options: Omit<ListObjectsV2CommandInput, 'Bucket' | 'Prefix'>,
  ): Promise<ListObjectsV2CommandOutput> {
    const { bucket: Bucket } = this.place;
    const page = await this.client.send(
      new ListObjectsV2Command({ Bucket, Prefix: this.key(''), ...options }),
    );
    // Otherwise the web page of a console or proxy would look like an empty bucket.
    if (page.Name === undefined && page.IsTruncated === undefined) throw new NotS3Error();
    if (page.IsTruncated === true && page.NextContinuationToken === undefined)
      throw new Error('the server sent a partial listing without a continuation token');
    return page;
  }

  private key(name: string): string {
    return this.place.prefix === '' ? name : `${this.place.prefix}/${name}`;
  }

  private target(name: string): { Bucket: string; Key: string } {
    return { Bucket: this.place.bucket, Key: this.key(name) };
  }

  private encryption() {
    const { serverSideEncryption, kmsKeyId } = this.place;
    if (serverSideEncryption === 'none') return {};
    return {
      ServerSideEncryption: serverSideEncryption,
      ...(kmsKeyId === '' ? {} : { SSEKMSKeyId: kmsKeyId }),
    };
  }

  private async attempt<T>(what: string, work: () => Promise<T>): Promise<T> {
    try {
      return await work();
    } catch (error) {
      throw explainS3(what, error, this.place, this.transport.lastProxy);
    }
  }
}

function configOf(
  { endpoint, region, forcePathStyle }: S3Location,
  requestHandler: S3Transport,
): S3ClientConfig {
  return {
    region: region || configuredRegion(),
    forcePathStyle,
    maxAttempts: MAX_ATTEMPTS,
    ...(endpoint === '' ? {} : { endpoint }),
    requestHandler,
    credentials: awsCredentials(requestHandler),
    // Backups have their own SHA-256, and many servers do not support the newer S3 checksums.
    requestChecksumCalculation: 'WHEN_REQUIRED',
    responseChecksumValidation: 'WHEN_REQUIRED',
  };
}

/**
 * The SDK's own lookup ignores AWS_DEFAULT_REGION, and without a region it queries the instance
 * metadata service and fails.
 */
function configuredRegion(): () => Promise<string> {
  return loadConfig(
    {
      environmentVariableSelector: (env) =>
        env['AWS_REGION'] || env['AWS_DEFAULT_REGION'] || undefined,
      configFileSelector: (profile) => profile['region'] || undefined,
      default: DEFAULT_REGION,
    },
    { preferredFile: 'credentials' },
  );
}

/**
 * AWS reserves these suffixes for directory buckets and their access points, which support neither
 * StartAfter nor Content-MD5.
 */
function isDirectoryBucket({ bucket }: S3Location): boolean {
  return /--xa?-s3$/.test(bucket);
}

/**
 * Buckets with Object Lock require a request checksum, and MD5 is the one that every server
 * supports.
 */
function sendMd5(client: S3Client): void {
  client.middlewareStack.add(
    (next) => (call) => {
      const { input } = call;
      if (!('Body' in input && input.Body instanceof Uint8Array)) return next(call);
      const ContentMD5 = createHash('md5').update(input.Body).digest('base64');
      return next({ ...call, input: { ...input, ContentMD5 } });
    },
    { step: 'initialize', name: 'sendMd5' },
  );
}

/** Tracks how much of an upload's input was read and how it ended. */
class Source implements AsyncIterable<Uint8Array> {
  bytes = 0;
  isRead = false;
  /** An input error must be rethrown unchanged rather than reported as an S3 error. */
  problem: Error | undefined;
  private readonly content: AsyncIterable<Uint8Array>;

  constructor(content: AsyncIterable<Uint8Array>) {
    this.content = content;
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Uint8Array, void, undefined> {
    try {
      for await (const piece of this.content) {
        this.bytes += piece.length;
        yield piece;
      }
      this.isRead = true;
    } catch (error) {
      this.problem = asError(error);
      throw error;
    }
  }
}
