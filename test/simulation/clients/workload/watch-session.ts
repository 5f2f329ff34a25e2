// One Watch call and its watchers. Every request and response is reported to the checkers.
import type { WatchId } from '../../../../node/src/foundation/base/index.ts';
import {
  WatchRequest,
  WatchService,
  type WatchResponse,
} from '../../../../node/src/foundation/wire/gen/rpc.ts';
import type { WatchStreamRecord } from '../../checks/observer.ts';
import { REDIRECTED } from '../client.ts';
import type { SimStream } from '../stream.ts';
import type { Actor } from './actor.ts';
import type { LogicalWatcher } from './logical-watcher.ts';

export class WatchSession {
  /** The stream is half-closed, but its watchers continue. */
  hasFinishedSending = false;
  private readonly actor: Actor;
  private readonly stream: SimStream<WatchRequest, WatchResponse>;
  private readonly record: WatchStreamRecord;
  /** Creation responses arrive in order. */
  private readonly asked: LogicalWatcher[] = [];
  private readonly created = new Map<WatchId, LogicalWatcher>();
  /** Canceled watchers, whose further responses are ignored. */
  private readonly dismissed = new Set<LogicalWatcher>();
  private chosenIds = 0n;

  constructor(actor: Actor, watchers: readonly LogicalWatcher[]) {
    this.actor = actor;
    const { client, host, recorder, random } = actor;
    const headers = random.chance(0.5) ? { hasleader: 'true' } : REDIRECTED;
    this.record = recorder.watchOpened(client.name, host);
    this.stream = client.openStream(host, WatchService.watch, { headers });
    for (const watcher of watchers) this.create(watcher);
    // The response must wait until watchers that start in the past have caught up.
    if (random.chance(0.4)) this.requestProgress();
  }

  /** Reads until the stream ends. `pauseOf` returns the delay in ms before each read. */
  async read(pauseOf: () => number): Promise<void> {
    const { recorder, scheduler } = this.actor;
    for (;;) {
      const response = await this.stream.next();
      if (response === undefined) break;
      recorder.watchResponse(this.record, response);
      this.take(response);
      const pauseMs = pauseOf();
      if (pauseMs > 0) {
        await new Promise<void>((resolve) => void scheduler.after(pauseMs, resolve));
      }
    }
    const end = this.stream.ended;
    recorder.watchClosed(this.record, end === undefined ? '' : `${end.status} ${end.text}`);
  }

  create(watcher: LogicalWatcher): void {
    const { random } = this.actor;
    watcher.watchId = undefined;
    const watchId = random.chance(0.2) ? 100n + ++this.chosenIds : 0n;
    this.asked.push(watcher);
    this.send({ createRequest: watcher.request(watchId) });
  }

  cancelWatcher(watcher: LogicalWatcher): void {
    this.dismissed.add(watcher);
    if (watcher.watchId === undefined) return;
    this.send({ cancelRequest: { watchId: watcher.watchId } });
  }

  requestProgress(): void {
    this.send({ progressRequest: {} });
  }

  finishSending(): void {
    this.hasFinishedSending = true;
    this.stream.finishSending();
  }

  cancel(): void {
    this.stream.cancel();
  }

  private send(request: Partial<WatchRequest>): void {
    if (this.stream.ended !== undefined || this.hasFinishedSending) return;
    const whole = WatchRequest.create(request);
    this.actor.recorder.watchRequested(this.record, whole);
    this.stream.send(whole);
  }

  private take(response: WatchResponse): void {
    this.actor.sawRevision(response.header?.revision ?? 0);
    const { watchId } = response;
    if (response.created) {
      const watcher = this.asked.shift();
      if (watcher === undefined) return;
      if (response.canceled) {
        // The creation was rejected for lack of capacity, so try another stream.
        this.cancel();
        return;
      }
      watcher.watchId = watchId;
      this.created.set(watchId, watcher);
      if (this.dismissed.has(watcher)) this.cancelWatcher(watcher);
    }
    if (watchId === -1n) {
      for (const watcher of this.created.values()) watcher.saw(response);
      return;
    }
    const watcher = this.created.get(watchId);
    if (watcher === undefined) return;
    watcher.saw(response);
    if (!response.canceled) return;
    this.created.delete(watchId);
    // The compacted events are lost, so resume after them.
    if (response.compactRevision > 0 && !this.dismissed.has(watcher)) this.create(watcher);
  }
}
