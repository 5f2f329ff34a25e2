// What CloudDestination needs from a cloud's SDK. Each method makes one attempt; keys include the
// prefix.
import type { Readable } from 'node:stream';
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

export interface Download {
  readonly body: Readable;
  /** False if the body starts at the first byte. */
  readonly isRange: boolean;
}

export interface CloudClient {
  list(request: PageRequest, signal: AbortSignal): Promise<Page>;
  put(key: string, bytes: Buffer, signal: AbortSignal): Promise<void>;
  /** Returns the upload's ID, which may be a secret. */
  startUpload(key: string): Promise<string>;
  sendPart(part: Part, signal: AbortSignal): Promise<void>;
  download(key: string, from: number, signal: AbortSignal): Promise<Download>;
  remove(key: string, signal: AbortSignal): Promise<void>;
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
  readonly hint: string | undefined;
}

export interface CloudService {
  readonly label: string;
  /** Names the bucket in messages. */
  readonly where: string;
  readonly endpoint: string;
  /** Where the SDK may request tokens. */
  readonly loginUrls: readonly string[];
  /** Without leading or trailing slashes. */
  readonly prefix: string;
  /**
   * Reads the credentials.
   * @throws IdentityError
   */
  connect(): Promise<CloudClient>;
  failureOf(error: unknown): Failure;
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
