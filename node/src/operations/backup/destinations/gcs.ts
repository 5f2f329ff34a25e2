// Google Cloud Storage, with its JSON API and Application Default Credentials.
import { Storage, type Bucket } from '@google-cloud/storage';
import { GoogleAuth, PassThroughClient } from 'google-auth-library';
import { messageOf } from '../../../foundation/base/index.ts';
import type { GcsBucket } from '../../kubernetes/index.ts';
import {
  IdentityError,
  type CloudClient,
  type CloudService,
  type Download,
  type Failure,
  type Page,
  type PageRequest,
  type Part,
} from './cloud-service.ts';
import { GcsTransfers } from './gcs-transfers.ts';
import { prepareProxy, proxyOf } from './sdk-proxy.ts';
import { serviceAccountText } from './service-account.ts';
import { urlOf } from './urls.ts';

const LOGIN_URLS = ['oauth2', 'www', 'sts', 'iamcredentials'].map(
  (name) => `https://${name}.googleapis.com`,
);
/** The scopes that the SDK requests by default. */
const SCOPES = ['iam', 'cloud-platform', 'devstorage.full_control'].map(
  (name) => `https://www.googleapis.com/auth/${name}`,
);
/** Objects need no project. Without one, the SDK would run gcloud to find it. */
const PROJECT_ID = 'unused';
const FIELDS = 'kind,nextPageToken,items(name,size,timeCreated)';

export function gcsService(place: GcsBucket): CloudService {
  const endpoint = place.endpoint || 'https://storage.googleapis.com';
  return {
    label: urlOf({ kind: 'gcs', ...place }),
    where: `bucket ${place.bucket} at ${endpoint}`,
    proxy: prepareProxy(endpoint, LOGIN_URLS),
    prefix: place.prefix,
    connect: async () => new GcsClient(endpoint, place.bucket),
    failureOf,
  };
}

interface Listed {
  readonly kind?: string;
  readonly nextPageToken?: string;
  readonly items?: readonly { name: string; size: string; timeCreated: string }[];
}

/** The SDK parses the body only if its content type is JSON. */
function listingIn(response: unknown): Listed {
  const { data } = response as { data?: Listed | string }; // the fields that were requested
  try {
    return (typeof data === 'string' ? (JSON.parse(data) as Listed | null) : data) ?? {};
  } catch {
    return {};
  }
}

class GcsClient implements CloudClient {
  private readonly auth: GoogleAuth;
  private readonly bucket: Bucket;
  private readonly transfers: GcsTransfers;
  private readonly objectsUrl: string;
  private readonly uploadUrl: string;

  constructor(apiEndpoint: string, name: string) {
    // Only an emulator has no TLS, and it gets no token.
    const isAnonymous = !apiEndpoint.startsWith('https:');
    this.auth = new GoogleAuth({
      scopes: SCOPES,
      projectId: PROJECT_ID,
      ...(isAnonymous && { authClient: new PassThroughClient() }),
    });
    this.transfers = new GcsTransfers(proxyOf(apiEndpoint)?.url.href);
    const agent = this.transfers.agentFor(apiEndpoint);
    const storage = new Storage({
      apiEndpoint,
      authClient: this.auth,
      useAuthWithCustomEndpoint: !isAnonymous,
      projectId: PROJECT_ID,
      retryOptions: { autoRetry: false },
    });
    // The SDK's own agent prefers HTTPS_PROXY even for HTTP.
    storage.interceptors.push({ resolved: async (options) => ({ ...options, agent }) });
    this.bucket = storage.bucket(name);
    this.objectsUrl = `${apiEndpoint}/storage/v1/b/${name}/o`;
    this.uploadUrl = `${apiEndpoint}/upload/storage/v1/b/${name}/o`;
  }

  async list({ prefix, from, limit, token }: PageRequest): Promise<Page> {
    await this.authorization();
    const [, , response] = await this.bucket.getFiles({
      autoPaginate: false,
      fields: FIELDS,
      prefix,
      delimiter: '/',
      maxResults: limit,
      ...(from && { startOffset: from }),
      ...(token && { pageToken: token }),
    });
    const { kind, items = [], nextPageToken } = listingIn(response);
    // Otherwise the web page of a console or proxy would look like an empty bucket.
    if (kind !== 'storage#objects')
      throw new Error('the endpoint is not the Cloud Storage JSON API. Check its URL and port');
    const objects = items.map(({ name, size, timeCreated }) => ({
      name,
      bytes: Number(size),
      // Each write creates a generation, whereas `updated` also changes with the metadata.
      modifiedAtMs: Date.parse(timeCreated),
    }));
    return { objects, token: nextPageToken || undefined };
  }

  async put(key: string, bytes: Buffer, signal: AbortSignal): Promise<void> {
    const url = `${this.uploadUrl}?uploadType=multipart&name=${encodeURIComponent(key)}`;
    await this.transfers.put(url, bytes, await this.authorization(), signal);
  }

  async startUpload(key: string): Promise<string> {
    await this.authorization();
    const [sessionUrl] = await this.bucket.file(key).createResumableUpload();
    return sessionUrl;
  }

  sendPart(part: Part, signal: AbortSignal): Promise<void> {
    return this.transfers.sendPart(part, signal);
  }

  async download(key: string, from: number, signal: AbortSignal): Promise<Download> {
    const url = `${this.objectsUrl}/${encodeURIComponent(key)}?alt=media`;
    return this.transfers.download(url, from, await this.authorization(), signal);
  }

  async remove(key: string): Promise<void> {
    await this.authorization();
    try {
      await this.bucket.file(key).delete();
    } catch (error) {
      if (!failureOf(error).isMissing) throw error;
    }
  }

  /**
   * Called before each request, because without credentials the SDK would continue anonymously. The
   * token is cached.
   */
  private async authorization(): Promise<Record<string, string>> {
    try {
      return Object.fromEntries(await this.auth.getRequestHeaders());
    } catch (error) {
      throw identityError(error);
    }
  }
}

interface GoogleError {
  /** The HTTP status, or the operating system's code. */
  readonly code?: number | string;
  readonly errors?: readonly { readonly reason?: string }[];
  readonly response?: { readonly status?: number; readonly data?: unknown };
}

function identityError(error: unknown): IdentityError {
  const { response } = error as GoogleError; // all fields are optional
  const { data = messageOf(error) } = response ?? {};
  const reason = typeof data === 'string' ? data : JSON.stringify(data);
  const file = process.env['GOOGLE_APPLICATION_CREDENTIALS'];
  if (file) {
    // The message of a syntax error would quote the private key.
    const details = error instanceof SyntaxError ? 'it is not valid JSON' : reason;
    return new IdentityError(`Google issued no token for the credentials in ${file}`, details);
  }
  return new IdentityError(
    `Google issued no token. On GKE, enable Workload Identity Federation and bind ${serviceAccountText()}. Elsewhere, run gcloud auth application-default login, or set GOOGLE_APPLICATION_CREDENTIALS`,
    reason,
  );
}

/**
 * The reason can also be a plain `forbidden`, and then only the message differs from a missing
 * permission.
 */
const IMMUTABLE =
  /retentionPolicyNotMet|objectUnderActiveHold|cannot be deleted(,| or) overwritten/i;

function failureOf(error: unknown): Failure {
  const { code = '', response, errors } = error as GoogleError; // all fields are optional
  const status = typeof code === 'number' ? code : (response?.status ?? 0);
  // When an upload cannot start, the SDK reports only the status.
  const body = response?.data as { error?: { message?: string } } | undefined;
  const message = body?.error?.message ?? messageOf(error);
  const lacksBucket = status === 404 && /bucket does not exist/i.test(message);
  return {
    status,
    code: String(code),
    message: status === 0 ? message : `${message} (HTTP ${status})`,
    isMissing: status === 404 && !lacksBucket,
    isImmutable: status === 403 && IMMUTABLE.test(`${errors?.[0]?.reason} ${message}`),
    hint: HINTS[status],
  };
}

const HINTS: Readonly<Record<number, string>> = {
  403: 'access denied: the identity needs the role roles/storage.objectUser on the bucket',
  404: 'the bucket does not exist. Create it first; Binnacle does not create buckets',
  412: 'with Workload Identity Federation, enable uniform bucket-level access on the bucket',
  429: 'the bucket is throttling requests',
};
