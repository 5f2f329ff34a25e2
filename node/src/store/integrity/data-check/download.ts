// Downloads another member's database and verifies it. The file is renamed to its final name only
// after that, so a file with that name is ready to be installed.
import {
  formatId,
  messageOf,
  sizeText,
  textFromUtf8,
  utf8FromText,
  type ClusterId,
  type Logger,
  type MemberId,
  type World,
} from '../../../foundation/base/index.ts';
import { ReceivedFile, SnapshotFiles } from '../../storage/index.ts';
import { dataPaths, type ServerConfig } from '../../server-flags/index.ts';
import { conflictText, firstConflict, type Landmark } from '../history/landmarks.ts';
import type { PeerQueries } from '../deps.ts';
import { PEER_ROUTES } from '../../../foundation/wire/peer-routes.ts';
import type { Route } from '../../../foundation/wire/route.ts';
import { CHUNK_BYTES, fieldsIn, isInteger } from './parts.ts';
import { Quarantine } from './quarantine.ts';

/**
 * If a peer has pages without a checksum, it compares its whole database with the others' before it
 * responds. That delay cannot be distinguished from a lost response, so the timeout starts short
 * and doubles with each attempt. The peer continues its comparison between attempts.
 */
const FIRST_OPEN_TIMEOUT_MS = 20_000;
const MAX_OPEN_TIMEOUT_MS = 10 * 60_000;
const CHUNK_TIMEOUT_MS = 30_000;
const PROBE_TIMEOUT_MS = 5_000;

export interface DownloadDeps {
  readonly config: ServerConfig;
  readonly world: World;
  readonly logger: Logger;
  readonly calls: PeerQueries;
  readonly clusterId: ClusterId;
  readonly localId: MemberId;
  /** What this member knows to be committed. */
  readonly landmarks: () => readonly Landmark[];
}

export interface CopyRequest {
  /** The index from which this member's own log can bring the copy up to date. */
  readonly minIndex: number;
  /** An operator chose the peer, so no majority needs to confirm its data. */
  readonly isChosen: boolean;
}

export class Download {
  private readonly deps: DownloadDeps;
  /** Why each peer provided no copy. */
  private readonly failures = new Map<string, string>();
  private readonly openTimeoutsMs = new Map<string, number>();

  constructor(deps: DownloadDeps) {
    this.deps = deps;
  }

  get failureText(): string {
    return [...this.failures].map(([url, failure]) => `${url}: ${failure}`).join('; ');
  }

  /** Tries the peers in order. Resolves with whether a copy is ready. */
  async fromAny(urls: readonly string[], request: CopyRequest): Promise<boolean> {
    for (const url of urls) {
      try {
        await this.from(url, request);
        return true;
      } catch (error) {
        const failure = messageOf(error);
        if (this.failures.get(url) !== failure)
          this.deps.logger.warn('failed to copy the database of a peer', { url, error: failure });
        this.failures.set(url, failure);
      }
    }
    return false;
  }

  private async from(url: string, request: CopyRequest): Promise<void> {
    const { config, world, logger, calls, clusterId } = this.deps;
    // Probe with a short timeout first, so that a peer that hangs does not use up the long one.
    const probe = { clusterId, body: new Uint8Array(0), timeoutMs: PROBE_TIMEOUT_MS };
    await calls.call(PEER_ROUTES.openCopy, [url], probe);
    const { index, sizeBytes } = fieldsIn(await this.open(url, request));
    if (!isInteger(index) || !isInteger(sizeBytes) || index < request.minIndex)
      throw new Error('the response is invalid');
    await this.requireSameHistory(url);
    const quarantine = new Quarantine(world, config);
    await this.requireSpace(sizeBytes, quarantine);
    logger.info('copying the database of a healthy member', { url, index, bytes: sizeBytes });
    const files = new SnapshotFiles(world.disk, dataPaths(config).snapDir, logger);
    const chunks = this.chunks(url, index, sizeBytes);
    await files.saveDatabaseAs(quarantine.copyName, chunks, new ReceivedFile(world));
  }

  private async open(url: string, request: CopyRequest): Promise<Uint8Array> {
    const { clock } = this.deps.world;
    const timeoutMs = this.openTimeoutsMs.get(url) ?? FIRST_OPEN_TIMEOUT_MS;
    const startedMs = clock.monotonicMs();
    try {
      return await this.post(url, PEER_ROUTES.openCopy, request, timeoutMs);
    } finally {
      if (clock.monotonicMs() - startedMs > timeoutMs / 2)
        this.openTimeoutsMs.set(url, Math.min(2 * timeoutMs, MAX_OPEN_TIMEOUT_MS));
    }
  }

  /**
   * If disks were rolled back, this member's log may contain writes that the peer's history lacks.
   */
  private async requireSameHistory(url: string): Promise<void> {
    const { calls, clusterId, landmarks } = this.deps;
    const theirs = await calls.landmarks({ peerUrls: [url] }, clusterId);
    const conflict = firstConflict(landmarks(), theirs ?? []);
    if (conflict === undefined) return;
    throw new Error(
      `the peer has another history (${conflictText(conflict)}); see docs/tasks/disaster-recovery.md#recover-a-diverged-member`,
    );
  }

  private async requireSpace(sizeBytes: number, quarantine: Quarantine): Promise<void> {
    const { snapDir, database } = dataPaths(this.deps.config);
    const free = async () => (await this.deps.world.disk.availableBytes?.(snapDir)) ?? Infinity;
    if ((await free()) < sizeBytes) await quarantine.dropEarlier();
    const freeBytes = await free();
    if (freeBytes < sizeBytes)
      throw new Error(
        `the copy needs ${sizeText(sizeBytes)}, but the disk has ${sizeText(freeBytes)} free. Expand the volume, or move ${database} elsewhere`,
      );
  }

  private async *chunks(url: string, index: number, sizeBytes: number): AsyncGenerator<Uint8Array> {
    for (let offset = 0; ;) {
      const chunk = await this.post(url, PEER_ROUTES.readCopy, { index, offset }, CHUNK_TIMEOUT_MS);
      if (chunk.length === 0 && offset === sizeBytes) return;
      offset += chunk.length;
      if (chunk.length === 0 || offset > sizeBytes)
        throw new Error(`received ${offset} bytes instead of ${sizeBytes}`);
      yield chunk;
    }
  }

  private async post(
    url: string,
    route: Route,
    fields: object,
    timeoutMs: number,
  ): Promise<Uint8Array> {
    const { calls, clusterId, localId } = this.deps;
    const body = utf8FromText(JSON.stringify({ ...fields, memberId: formatId(localId) }));
    const request = { clusterId, body, timeoutMs, maxBodyBytes: CHUNK_BYTES };
    const response = await calls.call(route, [url], request);
    if (response.status === 200) return response.body;
    if (response.status === 404) throw new Error('the peer is etcd, or runs without --data-check');
    throw new Error(textFromUtf8(response.body)?.trim() ?? `status ${response.status}`);
  }
}
