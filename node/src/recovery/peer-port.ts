// Client for the peer port API that an in-place restore uses.
import { createReadStream } from 'node:fs';
import type { PeerCertificate } from 'node:tls';
import { pipeline } from 'node:stream/promises';
import { messageOf } from '../base/index.ts';
import { TlsContext } from '../client/tls-credentials.ts';
import { readText, requestTo, responseTo, type HttpOptions } from '../platform/http.ts';
import type { ClusterAccess } from '../connect/access.ts';
import { BackupError } from '../backup/errors.ts';

const REQUEST_TIMEOUT_MS = 5_000;
/** After the upload, the member checks every page, which takes a few seconds per gigabyte. */
const STAGE_TIMEOUT_MS = 15 * 60_000;
/** The member first has to apply its pending requests. */
const HOLD_TIMEOUT_MS = 10_000;
const MAX_RESPONSE_BYTES = 64 * 1024;

/** How long a member may take to read this much on a slow disk, at 10 MB/s. */
export const slowReadMs = (bytes: number): number => Math.ceil(bytes / 10_000);

export interface Survey {
  readonly memberId: string;
  readonly clusterId: string;
  readonly name: string;
  /** Term of the last log entry. Raft compares logs by this and lastIndex. */
  readonly lastTerm: number;
  readonly lastIndex: number;
  readonly commitIndex: number;
  readonly revision: number;
  readonly sizeBytes: number;
  readonly hasLeader: boolean;
  /** This member's view of the membership. */
  readonly members: readonly {
    readonly id: string;
    readonly name: string;
    readonly isLearner: boolean;
  }[];
  readonly appliedIndex: number;
  readonly isLearner: boolean;
  readonly generation: number;
}

export interface Staged {
  readonly generation: number;
  readonly clusterId: string;
  readonly memberId: string;
  readonly revision: number;
}

/** The response of a member that is holding writes. */
export interface Held {
  /** All earlier requests have been applied. */
  readonly isSettled: boolean;
  readonly leads: boolean;
  readonly appliedIndex: number;
}

export interface StageRequest {
  readonly generation: number;
  /** The cluster to replace. */
  readonly clusterId: string;
  readonly members: string;
  readonly token: string;
  readonly revisionBump: number;
  readonly file: string;
  readonly bytes: number;
  readonly sha256: string;
}

export interface HoldRequest {
  readonly generation: number;
  readonly clusterId: string;
  /** Identifies the restore that owns the hold. */
  readonly holder: string;
}

/** The member responded, but rejected the request. */
export class RefusedError extends BackupError {
  readonly status: number;

  constructor(message: string, status: number) {
    super('Member', message);
    this.status = status;
  }
}

interface Exchange {
  readonly method: string;
  readonly path: string;
  readonly headers?: Record<string, string>;
  readonly file?: string;
  readonly timeoutMs?: number;
}

export class PeerPort {
  readonly url: string;
  private readonly name: string;
  private readonly access: ClusterAccess;

  /** `name` is the member name used in messages. */
  constructor(url: string, name: string, access: ClusterAccess) {
    this.url = url;
    this.name = name;
    this.access = access;
  }

  survey(): Promise<Survey> {
    return this.exchange({ method: 'GET', path: '/binnacle/survey' });
  }

  /** Resolves once the member has stored and verified the whole snapshot. */
  stage(order: StageRequest): Promise<Staged> {
    return this.exchange({
      method: 'PUT',
      path: `/binnacle/restore/${order.generation}`,
      file: order.file,
      timeoutMs: STAGE_TIMEOUT_MS + slowReadMs(order.bytes),
      headers: {
        'x-etcd-cluster-id': order.clusterId,
        'x-binnacle-members': order.members,
        'x-binnacle-token': order.token,
        'x-binnacle-revision-bump': String(order.revisionBump),
        'x-binnacle-sha256': order.sha256,
        'content-length': String(order.bytes),
        'content-type': 'application/octet-stream',
      },
    });
  }

  /**
   * Commits only the given staged data, because another restore may have replaced it.
   * @param holder set if writes are held for this restore; the commit is rejected if they have
   * resumed
   */
  async commit(
    staged: Pick<Staged, 'generation' | 'clusterId'>,
    clusterId: string,
    holder: string | undefined,
  ): Promise<void> {
    await this.exchange({
      method: 'POST',
      path: `/binnacle/restore/${staged.generation}/commit`,
      headers: {
        'x-etcd-cluster-id': clusterId,
        'x-binnacle-restored-id': staged.clusterId,
        ...(holder === undefined ? {} : { 'x-binnacle-holder': holder }),
      },
    });
  }

  /**
   * Holds writes on the member for `forMs`. Returns undefined if its version does not support that.
   */
  async hold(order: HoldRequest, forMs: number): Promise<Held | undefined> {
    try {
      return await this.holding('POST', order, forMs);
    } catch (error) {
      if (error instanceof RefusedError && error.status === 404) return undefined;
      throw error;
    }
  }

  /** Extends the hold to `forMs` from now. @throws BackupError if writes have resumed */
  async renewHold(order: HoldRequest, forMs: number): Promise<void> {
    await this.holding('PUT', order, forMs);
  }

  async releaseHold(order: HoldRequest): Promise<void> {
    await this.holding('DELETE', order, 0);
  }

  private holding<T>(method: string, order: HoldRequest, forMs: number): Promise<T> {
    return this.exchange({
      method,
      path: `/binnacle/restore/${order.generation}/hold`,
      headers: {
        'x-etcd-cluster-id': order.clusterId,
        'x-binnacle-holder': order.holder,
        'x-binnacle-hold-ms': String(forMs),
      },
      ...(method === 'POST' ? { timeoutMs: HOLD_TIMEOUT_MS } : {}),
    });
  }

  async drop(generation: number, clusterId: string): Promise<void> {
    const path = `/binnacle/restore/${generation}`;
    await this.exchange({ method: 'DELETE', path, headers: { 'x-etcd-cluster-id': clusterId } });
  }

  private async exchange<T>(exchange: Exchange): Promise<T> {
    try {
      return (await this.attempt(exchange)) as T; // the response comes from a member and is trusted
    } catch (error) {
      if (error instanceof BackupError) throw error;
      throw new BackupError('Member', `${this.name} (${this.url}): ${messageOf(error)}`, {
        cause: error,
      });
    }
  }

  private async attempt({ method, path, headers, file, timeoutMs }: Exchange): Promise<unknown> {
    const target = new URL(path, this.url);
    const request = requestTo(target, {
      method,
      headers,
      timeout: timeoutMs ?? REQUEST_TIMEOUT_MS,
      ...(target.protocol === 'https:' && tlsOf(this.access)),
    });
    const responded = responseTo(request);
    if (file === undefined) request.end();
    else {
      // A member can reject the request before reading the body. Its response is more useful than
      // the broken pipe error.
      pipeline(createReadStream(file, { highWaterMark: 1 << 20 }), request).catch(() => {});
    }
    const response = await responded;
    const body = await readText(response, MAX_RESPONSE_BYTES);
    if (response.statusCode === 200) return JSON.parse(body);
    throw new RefusedError(
      `${this.name} rejected the request: ${errorIn(body)}`,
      response.statusCode ?? 0,
    );
  }
}

function tlsOf({ tls, peerName }: ClusterAccess): HttpOptions {
  const files = tls?.peer;
  if (files === undefined) {
    throw new Error(
      'the peer port requires a client certificate: set --peer-cert, --peer-key and --peer-cacert',
    );
  }
  return {
    secureContext: new TlsContext(files).current(),
    ...(peerName === undefined ? {} : { checkServerIdentity: nameCheck(peerName) }),
  };
}

/**
 * Pod addresses change, so members on Kubernetes are identified by the common name of their
 * certificate.
 */
function nameCheck(expected: string) {
  return (_host: string, { subject }: PeerCertificate): Error | undefined =>
    subject.CN === expected
      ? undefined
      : new Error(`the certificate was issued to ${String(subject.CN)}, expected ${expected}`);
}

function errorIn(body: string): string {
  try {
    const { error } = JSON.parse(body) as { error?: unknown }; // checked below
    if (typeof error === 'string') return error;
  } catch {
    // Not JSON: fall back to the raw body.
  }
  return body.trim().slice(0, 300);
}
