// A destination whose requests take time, get lost, arrive twice, arrive late, or leave half an
// object behind.
import { BackupError, type Destination } from '../../../node/src/operations/backup/index.ts';
import { pagedListing } from '../../../node/src/operations/backup/destinations/paged-listing.ts';
import { MemoryDestination } from '../../../node/src/operations/backup/testing/memory-destination.ts';
import type { ProcessClock } from '../world/clock.ts';
import type { SimRandom } from '../world/random.ts';
import type { Scheduler } from '../world/scheduler.ts';

const UPLOAD_FAULTS = ['lost', 'responseLost', 'duplicated', 'late', 'hangs', 'torn'] as const;

export class SimBucket {
  /** The stored objects, without faults or delays. */
  readonly store = new MemoryDestination(() => this.wallMs());
  /** One in so many requests fails; 0: none. */
  faultOneIn = 0;
  isDown = false;
  requests = 0;
  private readonly scheduler: Scheduler;
  private readonly random: SimRandom;
  private readonly wallMs: () => number;
  private readonly onFault: (text: string) => void;

  constructor(
    scheduler: Scheduler,
    random: SimRandom,
    wallMs: () => number,
    onFault: (text: string) => void,
  ) {
    this.scheduler = scheduler;
    this.random = random;
    this.wallMs = wallMs;
    this.onFault = onFault;
  }

  /** For one process. Its requests take effect even if it has been killed meanwhile. */
  connect(clock: ProcessClock): Destination {
    const { store } = this;
    const request = <T>(work: () => Promise<T>): Promise<T> => within(clock, this.request(work));
    return {
      label: 'the bucket',
      prepare: () => request(() => store.prepare()),
      openListing: () =>
        pagedListing(async ({ after, limit, token = after }) => {
          const objects = await request(() => store.openListing()(token, limit));
          return { objects, token: objects.length < limit ? undefined : objects.at(-1)?.name };
        }),
      get: (name) => request(() => store.get(name)),
      remove: (name) => request(() => store.remove(name)),
      sweep: () => request(() => store.sweep()),
      put: (name, content) => within(clock, this.put(name, content)),
      write: (name, content) => request(() => store.write(name, content)),
      read: (name, from) => store.read(name, from),
      close() {},
    };
  }

  private async request<T>(work: () => Promise<T>): Promise<T> {
    await this.arrive();
    if (this.isFaulty()) throw failure();
    return work();
  }

  private async put(name: string, content: Uint8Array): Promise<void> {
    await this.arrive();
    if (this.store.lockMs !== undefined) return this.store.put(name, content);
    const land = (bytes = content): void =>
      void this.store.objects.set(name, { bytes: Buffer.from(bytes), modifiedAtMs: this.wallMs() });
    // A manifest is rewritten, so a late copy of it would be a fault of the destination that
    // nothing can make up for.
    const isSegment = name.startsWith('log-');
    if (!this.isFaulty()) return land();
    const fault = this.random.pick(isSegment ? UPLOAD_FAULTS : UPLOAD_FAULTS.slice(0, 2));
    this.onFault(`${fault} upload of ${name.slice(0, 44)}`);
    if (fault === 'responseLost' || fault === 'duplicated') land();
    if (fault === 'torn' && !this.store.objects.has(name)) land(content.subarray(0, -9));
    if (fault === 'duplicated' || fault === 'late') {
      this.scheduler.after(this.random.between(100, 20_000), land);
    }
    if (fault === 'hangs') await this.scheduler.pause(17_000).then(() => land());
    else if (fault !== 'duplicated') throw failure();
  }

  private async arrive(): Promise<void> {
    this.requests++;
    await this.scheduler.pause(this.random.between(1, 40));
    if (this.isDown) throw failure();
  }

  private isFaulty(): boolean {
    return this.faultOneIn > 0 && this.random.onceIn(this.faultOneIn);
  }
}

function failure(): BackupError {
  return new BackupError('Destination', 'the bucket is unreachable');
}

/** Settles in the process, and never if it has ended. */
export function within<T>(clock: ProcessClock, work: Promise<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    work.then(
      (value) => clock.enter(() => resolve(value)),
      (error: Error) => clock.enter(() => reject(error)),
    );
  });
}
