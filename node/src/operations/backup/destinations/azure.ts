// Azure Blob Storage, with block blobs.
import { createHash, randomBytes } from 'node:crypto';
import type { Readable } from 'node:stream';
import { ContainerClient, newPipeline, type RequestPolicyFactory } from '@azure/storage-blob';
import type { AzureContainer } from '../../kubernetes/index.ts';
import { azureLogin } from './azure-credentials.ts';
import type {
  CloudClient,
  CloudService,
  Download,
  Failure,
  Page,
  PageRequest,
  Part,
} from './cloud-service.ts';
import { prepareProxy } from './sdk-proxy.ts';
import { inSlices } from './stall-limit.ts';
import { urlOf } from './urls.ts';

const HINTS: Readonly<Record<string, string>> = {
  ContainerNotFound:
    'the container does not exist. Create it first; Binnacle does not create containers',
  AuthorizationPermissionMismatch:
    'access denied: the identity needs the role Storage Blob Data Contributor on the container, and a SAS token the permissions read, write, delete and list',
  AuthorizationFailure:
    "access denied: check the credentials, and that the storage account's network rules allow this address",
  AuthenticationFailed:
    'invalid or expired credentials: check AZURE_STORAGE_KEY or AZURE_STORAGE_SAS_TOKEN',
  KeyBasedAuthenticationNotPermitted:
    'the storage account does not allow keys: use workload identity',
  ServerBusy: 'the storage account is throttling requests',
};

/**
 * The SDK requests its newest version of the API, which an endpoint that lags behind, such as
 * Azurite, rejects. With a fixed version, an update of the SDK cannot break a destination.
 */
const SERVICE_VERSION = '2026-04-06';
const WITH_SERVICE_VERSION: RequestPolicyFactory = {
  create: (next) => ({
    sendRequest(request) {
      request.headers.set('x-ms-version', SERVICE_VERSION);
      return next.sendRequest(request);
    },
  }),
};

/** Azure's own time limit for committing a block list. */
const ASSEMBLY_MS = 60_000;

export function azureService(place: AzureContainer): CloudService {
  const { account, container, prefix } = place;
  const endpoint = place.endpoint || `https://${account}.blob.core.windows.net`;
  const authority = URL.parse(process.env['AZURE_AUTHORITY_HOST'] ?? '')?.href;
  return {
    label: urlOf({ kind: 'azure', ...place }),
    where: `container ${container} at ${endpoint}`,
    proxy: prepareProxy(endpoint, [authority ?? 'https://login.microsoftonline.com']),
    prefix,
    assemblyMs: ASSEMBLY_MS,
    async connect() {
      const { credential, query } = await azureLogin(account, endpoint);
      const pipeline = newPipeline(credential, { retryOptions: { maxTries: 1 } });
      pipeline.factories.push(WITH_SERVICE_VERSION);
      return new AzureClient(new ContainerClient(`${endpoint}/${container}${query}`, pipeline));
    },
    failureOf,
  };
}

/** Where a listing continues. */
interface Position {
  readonly startFrom?: string | undefined;
  readonly marker?: string | undefined;
}

class AzureClient implements CloudClient {
  private readonly container: ContainerClient;

  constructor(container: ContainerClient) {
    this.container = container;
  }

  /**
   * startFrom exists since service version 2026-02-06. The listing is flat, because with a
   * delimiter startFrom supports only one level of a path.
   */
  async list({ prefix, from, limit, token }: PageRequest, abortSignal: AbortSignal): Promise<Page> {
    const { startFrom, marker }: Position =
      token === undefined ? { startFrom: from } : JSON.parse(token);
    const pages = this.container
      .listBlobsFlat({ prefix, abortSignal, ...(startFrom && { startFrom }) })
      .byPage({ maxPageSize: limit, ...(marker && { continuationToken: marker }) });
    for await (const { containerName, segment, continuationToken } of pages) {
      // Otherwise the web page of a console or proxy would look like an empty container.
      if (!containerName)
        throw new Error('the endpoint is not Azure Blob Storage. Check its URL and port');
      const objects = segment.blobItems
        .filter(({ name }) => !name.includes('/', prefix.length))
        .map(({ name, properties }) => ({
          name,
          bytes: properties.contentLength ?? 0,
          modifiedAtMs: properties.lastModified.getTime(),
        }));
      if (!continuationToken) return { objects, token: undefined };
      // Another cluster's archive may be stored under a longer prefix, which is skipped.
      const last = segment.blobItems.at(-1)?.name ?? '';
      const slash = last.indexOf('/', prefix.length);
      const end = slash < 0 ? '' : `${last.slice(0, slash)}/~`;
      const next: Position =
        end > last && end > (startFrom ?? '')
          ? { startFrom: end }
          : { startFrom, marker: continuationToken };
      return { objects, token: JSON.stringify(next) };
    }
    throw new Error('the server sent no listing');
  }

  async put(key: string, bytes: Buffer, abortSignal: AbortSignal): Promise<void> {
    const blobHTTPHeaders = { blobContentMD5: md5Of(bytes) };
    const blob = this.container.getBlockBlobClient(key);
    await blob.upload(() => inSlices(bytes), bytes.length, { abortSignal, blobHTTPHeaders });
  }

  /**
   * Blocks belong to the blob's name, so the IDs of one upload must differ from those of any other.
   */
  async startUpload(): Promise<string> {
    return randomBytes(8).toString('hex');
  }

  async sendPart(
    { key, uploadId, index, bytes, isLast }: Part,
    abortSignal: AbortSignal,
  ): Promise<void> {
    // All IDs of a blob must have the same length.
    const idOf = (block: number): string => btoa(uploadId + String(block).padStart(5, '0'));
    const blob = this.container.getBlockBlobClient(key);
    const transactionalContentMD5 = md5Of(bytes);
    await blob.stageBlock(idOf(index), () => inSlices(bytes), bytes.length, {
      abortSignal,
      transactionalContentMD5,
    });
    if (!isLast) return;
    const ids = Array.from({ length: index + 1 }, (_, block) => idOf(block));
    await blob.commitBlockList(ids, { abortSignal });
  }

  async download(key: string, from: number, abortSignal: AbortSignal): Promise<Download> {
    const { readableStreamBody, contentRange } = await this.container
      .getBlobClient(key)
      .download(from, undefined, { abortSignal, maxRetryRequests: 0 });
    // On Node, the SDK returns Node streams.
    return { body: readableStreamBody as Readable, isRange: contentRange !== undefined };
  }

  async remove(key: string, abortSignal: AbortSignal): Promise<void> {
    await this.container.getBlobClient(key).deleteIfExists({ abortSignal });
  }
}

const md5Of = (bytes: Buffer): Buffer => createHash('md5').update(bytes).digest();

interface AzureError {
  readonly statusCode?: number;
  readonly code?: string;
  readonly message?: string;
  readonly details?: { readonly errorCode?: string; readonly authenticationErrorDetail?: string };
}

function failureOf(error: unknown): Failure {
  // All fields are optional.
  const { statusCode: status = 0, message = '', details, ...rest } = error as AzureError;
  const code = details?.errorCode ?? rest.code ?? '';
  const words = [
    message,
    details?.authenticationErrorDetail,
    status >= 300 && `(HTTP ${status} ${code})`,
  ];
  return {
    status,
    code,
    message: words.filter(Boolean).join(' '),
    isMissing: code === 'BlobNotFound',
    isImmutable: ['BlobImmutableDueToPolicy', 'BlobImmutableDueToLegalHold'].includes(code),
    hint: HINTS[code],
  };
}
