// Amazon S3, and services that are compatible with it.
import { createHash } from 'node:crypto';
import type { Readable } from 'node:stream';
import {
  AbortMultipartUploadCommand,
  CompleteMultipartUploadCommand,
  CreateMultipartUploadCommand,
  DeleteObjectCommand,
  GetObjectCommand,
  HeadObjectCommand,
  ListMultipartUploadsCommand,
  ListObjectsV2Command,
  PutObjectCommand,
  S3Client,
  UploadPartCommand,
  type CompletedPart,
  type S3ClientConfig,
} from '@aws-sdk/client-s3';
import { loadConfig } from '@smithy/core/config';
import { asError } from '../../../foundation/base/index.ts';
import { BackupError } from '../errors.ts';
import type {
  CloudClient,
  CloudService,
  Download,
  Page,
  PageRequest,
  Part,
  Upload,
} from './cloud-service.ts';
import { awsCredentials } from './s3-credentials.ts';
import { NotS3Error, isMissing, s3FailureOf } from './s3-errors.ts';
import { S3Transport } from './s3-transport.ts';
import { s3UrlOf, type S3Location } from './s3-url.ts';

/** Some servers send nothing while they assemble a multipart upload. */
const ASSEMBLY_MS = 5 * 60_000;
const MAX_PARTS = 10_000;
/** The SDK requires a region even for servers that ignore it. */
const DEFAULT_REGION = 'us-east-1';

/** The parts that S3 has stored, by upload ID. They outlive a client whose credentials expire. */
type StoredParts = Map<string, CompletedPart[]>;

export function s3Service(place: S3Location): CloudService {
  const { bucket, endpoint, prefix, partBytes } = place;
  const transport = new S3Transport();
  const storedParts: StoredParts = new Map();
  return {
    label: s3UrlOf(place),
    where: `bucket ${bucket}${endpoint === '' ? '' : ` at ${endpoint}`}`,
    get proxy() {
      return transport.lastProxy;
    },
    prefix,
    partBytes,
    parallelParts: 2,
    assemblyMs: ASSEMBLY_MS,
    cannotSeek: isDirectoryBucket(place),
    async connect() {
      const client = new S3Client(configOf(place, transport));
      if (!isDirectoryBucket(place)) sendMd5(client);
      return new Bucket(client, place, storedParts);
    },
    failureOf: (error) => s3FailureOf(error, place),
    close: () => transport.destroy(),
  };
}

class Bucket implements CloudClient {
  private readonly client: S3Client;
  private readonly place: S3Location;
  private readonly storedParts: StoredParts;

  constructor(client: S3Client, place: S3Location, storedParts: StoredParts) {
    this.client = client;
    this.place = place;
    this.storedParts = storedParts;
  }

  async list({ prefix, from, limit, token }: PageRequest, abortSignal: AbortSignal): Promise<Page> {
    const command = new ListObjectsV2Command({
      Bucket: this.place.bucket,
      Prefix: prefix,
      Delimiter: '/',
      MaxKeys: limit,
      StartAfter: from,
      ContinuationToken: token,
    });
    const page = await this.client.send(command, { abortSignal });
    // Otherwise the web page of a console or proxy would look like an empty bucket.
    if (page.Name === undefined && page.IsTruncated === undefined) throw new NotS3Error();
    if (page.IsTruncated === true && page.NextContinuationToken === undefined)
      throw new Error('the server sent a partial listing without a continuation token');
    const objects = (page.Contents ?? []).map(({ Key = '', Size = 0, LastModified }) => ({
      name: Key,
      bytes: Size,
      modifiedAtMs: LastModified?.getTime() ?? 0,
    }));
    return { objects, token: page.IsTruncated === true ? page.NextContinuationToken : undefined };
  }

  async put(key: string, Body: Buffer, abortSignal: AbortSignal): Promise<void> {
    const command = new PutObjectCommand({ ...this.target(key), ...this.encryption(), Body });
    await this.client.send(command, { abortSignal });
  }

  async startUpload(key: string, abortSignal: AbortSignal): Promise<string> {
    const command = new CreateMultipartUploadCommand({ ...this.target(key), ...this.encryption() });
    const { UploadId } = await this.client.send(command, { abortSignal });
    if (UploadId === undefined) throw new NotS3Error();
    return UploadId;
  }

  async sendPart(part: Part, abortSignal: AbortSignal): Promise<void> {
    const { key, uploadId, index, offset, bytes, isLast } = part;
    if (index >= MAX_PARTS)
      throw new BackupError(
        'Destination',
        `the backup exceeds the S3 limit on the number of parts: set partSizeMiB higher than ${this.place.partBytes / 2 ** 20}`,
      );
    const upload = { ...this.target(key), UploadId: uploadId };
    const Parts = this.storedParts.getOrInsert(uploadId, []);
    if (Parts[index] === undefined) {
      const PartNumber = index + 1;
      const command = new UploadPartCommand({ ...upload, PartNumber, Body: bytes });
      const { ETag } = await this.client.send(command, { abortSignal });
      if (ETag === undefined) throw new Error('the response for a part has no ETag');
      Parts[index] = { PartNumber, ETag };
    }
    if (!isLast) return;
    try {
      const command = new CompleteMultipartUploadCommand({ ...upload, MultipartUpload: { Parts } });
      await this.client.send(command, { abortSignal });
    } catch (error) {
      // If the response was lost, another attempt would fail because the upload no longer exists.
      if (!(await this.holds(key, offset + bytes.length, abortSignal))) throw error;
    }
    this.storedParts.delete(uploadId);
  }

  async download(key: string, from: number, abortSignal: AbortSignal): Promise<Download> {
    const Range = from === 0 ? undefined : `bytes=${from}-`;
    const command = new GetObjectCommand({ ...this.target(key), Range });
    const { Body, ContentRange } = await this.client.send(command, { abortSignal });
    // On Node, the SDK returns Node streams.
    return { body: Body as Readable, isRange: ContentRange !== undefined };
  }

  async remove(key: string, abortSignal: AbortSignal): Promise<void> {
    try {
      await this.client.send(new DeleteObjectCommand(this.target(key)), { abortSignal });
    } catch (error) {
      // Unlike S3, Google Cloud Storage responds with 404.
      if (!isMissing(error)) throw error;
    }
  }

  async listUploads(Prefix: string, abortSignal: AbortSignal): Promise<Upload[]> {
    const uploads: Upload[] = [];
    let from = {};
    for (;;) {
      const command = new ListMultipartUploadsCommand({
        Bucket: this.place.bucket,
        Prefix,
        ...from,
      });
      const page = await this.client.send(command, { abortSignal });
      for (const { Key, UploadId, Initiated } of page.Uploads ?? []) {
        if (Key && UploadId && Initiated)
          uploads.push({ key: Key, uploadId: UploadId, startedAtMs: Initiated.getTime() });
      }
      if (page.IsTruncated !== true || page.NextKeyMarker === undefined) return uploads;
      from = { KeyMarker: page.NextKeyMarker, UploadIdMarker: page.NextUploadIdMarker };
    }
  }

  async abortUpload(key: string, UploadId: string, abortSignal: AbortSignal): Promise<boolean> {
    this.storedParts.delete(UploadId);
    try {
      const command = new AbortMultipartUploadCommand({ ...this.target(key), UploadId });
      await this.client.send(command, { abortSignal });
      return true;
    } catch (error) {
      if (asError(error).name === 'NoSuchUpload') return false;
      throw error;
    }
  }

  private holds(key: string, bytes: number, abortSignal: AbortSignal): Promise<boolean> {
    return this.client.send(new HeadObjectCommand(this.target(key)), { abortSignal }).then(
      ({ ContentLength }) => ContentLength === bytes,
      () => false,
    );
  }

  private target(key: string): { Bucket: string; Key: string } {
    return { Bucket: this.place.bucket, Key: key };
  }

  private encryption() {
    const { serverSideEncryption, kmsKeyId } = this.place;
    if (serverSideEncryption === 'none') return {};
    return { ServerSideEncryption: serverSideEncryption, SSEKMSKeyId: kmsKeyId || undefined };
  }
}

function configOf(
  { endpoint, region, forcePathStyle }: S3Location,
  requestHandler: S3Transport,
): S3ClientConfig {
  return {
    region: region || configuredRegion(),
    forcePathStyle,
    maxAttempts: 1,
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
