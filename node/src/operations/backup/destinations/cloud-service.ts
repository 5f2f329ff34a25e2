// What CloudDestination needs from a cloud's SDK. Each method makes one attempt; keys include the
// prefix. Content must be sent with `inSlices`.
import type { Readable } from 'node:stream';
import type { ProxySetting } from '../../../foundation/platform/proxy-settings.ts';
import type { StoredObject } from './destination.ts';

export interface PageRequest {
  readonly prefix: string;
  /** The lowest key to return. */
  readonly from: string | undefined;
  readonly limit: number;
  readonly token: string | undefined;
}

export interface Page {
  /**
   * Named by their keys. Objects under a longer prefix are omitted, so a page can be empty before
   * the end.
   */
  readonly objects: StoredObject[];
  readonly token: string | undefined;
}

/** A piece of an upload. Sending it again has no further effect. */
export interface Part {
  readonly key: string;
  readonly uploadId: string;
  readonly index: number;
  readonly offset: number;
  readonly bytes: Buffer;
  /** The object appears with its last part. */
  readonly isLast: boolean;
}

export interface Upload {
  readonly key: string;
  readonly uploadId: string;
  readonly startedAtMs: number;
}

export interface Download {
  readonly body: Readable;
  /** False if the body starts at the first byte. */
  readonly isRange: boolean;
}

export interface CloudClient {
  list(request: PageRequest, signal: AbortSignal): Promise<Page>;
  put(key: string, bytes: Buffer, signal: AbortSignal): Promise<void>;
  /** Returns the upload's ID, which may be a secret. */
  startUpload(key: string, signal: AbortSignal): Promise<string>;
  sendPart(part: Part, signal: AbortSignal): Promise<void>;
  download(key: string, from: number, signal: AbortSignal): Promise<Download>;
  remove(key: string, signal: AbortSignal): Promise<void>;
  /** These two are for a service that keeps unfinished uploads until they are aborted. */
  listUploads?(prefix: string, signal: AbortSignal): Promise<Upload[]>;
  /** Returns false if the upload no longer exists. */
  abortUpload?(key: string, uploadId: string, signal: AbortSignal): Promise<boolean>;
}

export interface Failure {
  /** 0 if there was no response. */
  readonly status: number;
  /** The service's error code, or that of the operating system. */
  readonly code: string;
  readonly message: string;
  /** The object does not exist, as opposed to its bucket. */
  readonly isMissing: boolean;
  /** The object exists, and may not be changed in this way. */
  readonly isImmutable?: boolean;
  /** The credentials are not accepted. By default, that is status 401 or 403. */
  readonly isRejected?: boolean;
  /** Another attempt may succeed, although the status does not suggest it. */
  readonly isTransient?: boolean;
  readonly hint: string | undefined;
}

export interface CloudService {
  readonly label: string;
  /** Names the bucket in messages. */
  readonly where: string;
  /** The proxy of the latest request, for messages. */
  readonly proxy?: ProxySetting | undefined;
  readonly partBytes?: number;
  /** How many parts may be sent at once. The last is sent alone. */
  readonly parallelParts?: number;
  /** How much longer the response to the last part can take. */
  readonly assemblyMs?: number;
  /** Whether a listing can only start at the first name. */
  readonly cannotSeek?: boolean;
  /** Without leading or trailing slashes. */
  readonly prefix: string;
  /**
   * Reads the credentials.
   * @throws IdentityError
   */
  connect(): Promise<CloudClient>;
  failureOf(error: unknown): Failure;
  close?(): void;
}

/**
 * The cloud has not issued credentials. The message has the advice, followed by the cloud's reason.
 */
export class IdentityError extends Error {
  override readonly name = 'IdentityError';

  constructor(advice: string, reason = '') {
    super(reason === '' ? advice : `${advice}. Details: ${oneLine(reason)}`);
  }
}

/**
 * Events and the backup status show a single line, and a proxy may respond with a whole web page.
 */
export const oneLine = (text: string): string =>
  text.replaceAll(/\s+/g, ' ').trim().slice(0, 1_500);
