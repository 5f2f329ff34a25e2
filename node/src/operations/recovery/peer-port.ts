// Client for the peer port API that an in-place restore uses.
import { createReadStream } from 'node:fs';
import type { PeerCertificate } from 'node:tls';
import { messageOf } from '../../foundation/base/index.ts';
import { TlsContext } from '../../foundation/client/tls-credentials.ts';
import type { ClusterAccess } from '../cluster-access/index.ts';
import { BackupError } from '../backup/errors.ts';
import { checkServerName, commonNameIn } from '../../foundation/platform/x509/names.ts';
import { callUrl, textOf, type DialTls, type RouteRequest } from '../../store/peer/index.ts';
import { Accounts } from '../../foundation/wire/gen/archive.ts';
import { decode } from '../../foundation/wire/index.ts';
import { PEER_ROUTES } from '../../foundation/wire/peer-routes.ts';
import type { Method, Route } from '../../foundation/wire/route.ts';
import type { SnapshotFile } from './offline/snapshot-file.ts';

const REQUEST_TIMEOUT_MS = 5_000;
/** After the upload, the member checks every page, which takes a few seconds per gigabyte. */
const STAGE_TIMEOUT_MS = 15 * 60_000;
/** The member first has to apply its pending requests. */
const HOLD_TIMEOUT_MS = 10_000;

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
  /** Members before 0.11 do not report it. */
  readonly auth?: Pick<Accounts, 'revision' | 'isEnabled'>;
  readonly sizeBytes: number;
  readonly hasLeader: boolean;
  readonly hasLostState?: boolean;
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

export interface StageRequest extends SnapshotFile {
  readonly generation: number;
  /** The cluster to replace. */
  readonly clusterId: string;
  readonly members: string;
  readonly token: string;
  readonly revisionBump: number;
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
    return this.call(PEER_ROUTES.survey, {});
  }

  /** Needs no quorum. */
  async accounts(clusterId: string): Promise<Accounts> {
    const headers = { 'x-etcd-cluster-id': clusterId };
    const encoded = await this.call<string>(PEER_ROUTES.accounts, { headers });
    return decode(Accounts, Buffer.from(encoded, 'base64'));
  }

  /** Resolves once the member has stored and verified the whole snapshot. */
  stage(order: StageRequest): Promise<Staged> {
    return this.call(PEER_ROUTES.restore, {
      method: 'PUT',
      suffix: String(order.generation),
      upload: () => createReadStream(order.file, { highWaterMark: 1 << 20 }),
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
    await this.call(PEER_ROUTES.restore, {
      method: 'POST',
      suffix: `${staged.generation}/commit`,
      headers: {
        'x-etcd-cluster-id': clusterId,
        'x-binnacle-restored-id': staged.clusterId,
        ...(holder === undefined ? {} : { 'x-binnacle-holder': holder }),
      },
    });
  }

  /** Holds writes on the member for `forMs`. */
  hold(order: HoldRequest, forMs: number): Promise<Held> {
    return this.holding('POST', order, forMs);
  }

  /**
   * Extends the hold to `forMs` from now.
   * @throws BackupError if writes have resumed
   */
  async renewHold(order: HoldRequest, forMs: number): Promise<void> {
    await this.holding('PUT', order, forMs);
  }

  async releaseHold(order: HoldRequest): Promise<void> {
    await this.holding('DELETE', order, 0);
  }

  private holding<T>(method: Method, order: HoldRequest, forMs: number): Promise<T> {
    return this.call(PEER_ROUTES.restore, {
      method,
      suffix: `${order.generation}/hold`,
      headers: {
        'x-etcd-cluster-id': order.clusterId,
        'x-binnacle-holder': order.holder,
        'x-binnacle-hold-ms': String(forMs),
      },
      ...(method === 'POST' ? { timeoutMs: HOLD_TIMEOUT_MS } : {}),
    });
  }

  async drop(generation: number, clusterId: string): Promise<void> {
    await this.call(PEER_ROUTES.restore, {
      method: 'DELETE',
      suffix: String(generation),
      headers: { 'x-etcd-cluster-id': clusterId },
    });
  }

  private async call<T>(route: Route, request: Partial<RouteRequest>): Promise<T> {
    try {
      const tls = new URL(this.url).protocol === 'https:' ? tlsOf(this.access) : undefined;
      const response = await callUrl(
        route,
        this.url,
        { timeoutMs: REQUEST_TIMEOUT_MS, ...request },
        tls,
      );
      const body = textOf(response);
      if (response.status === 200) return JSON.parse(body) as T; // a member's response is trusted
      throw new RefusedError(
        `${this.name} rejected the request: ${errorIn(body)}`,
        response.status,
      );
    } catch (error) {
      if (error instanceof BackupError) throw error;
      throw new BackupError('Member', `${this.name} (${this.url}): ${messageOf(error)}`, {
        cause: error,
      });
    }
  }
}

function tlsOf({ tls, peerName }: ClusterAccess): DialTls {
  const files = tls?.peer;
  if (files === undefined) {
    throw new Error(
      'the peer port requires a client certificate: set --peer-cert, --peer-key and --peer-cacert',
    );
  }
  const secureContext = new TlsContext(files).current();
  const checkServerIdentity = peerName === undefined ? checkServerName : nameCheck(peerName);
  return { clientOptions: () => ({ secureContext, checkServerIdentity }) };
}

/**
 * Pod addresses change, so members on Kubernetes are identified by the common name of their
 * certificate.
 */
function nameCheck(expected: string) {
  return (_host: string, certificate: PeerCertificate): Error | undefined =>
    commonNameIn(certificate) === expected
      ? undefined
      : new Error(
          `the certificate was issued to ${commonNameIn(certificate)}, expected ${expected}`,
        );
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
