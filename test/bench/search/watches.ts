// Draws watches of earlier revisions, and creates the watchers that writes are measured with.
import * as rpc from '../../../node/src/foundation/wire/gen/rpc.ts';
import type { SimRandom } from '../../simulation/world/random.ts';
import { callOf, type Client } from '../../support/paced-client.ts';
import { END, keyOf, liveKeys, liveNumber, spanOf, wholeOf, type Data } from './data.ts';
import { connectAll, operationsOf, total, type Draw, type Scene, type Work } from './job.ts';
import { numbers } from './subject.ts';

const { FilterType, WatchService } = rpc;

type Watcher = Partial<rpc.WatchCreateRequest>;

/** Resolves once the watchers exist. The work is to receive this many events on their stream. */
async function watch(client: Client, watchers: readonly Watcher[], events: number): Promise<Work> {
  const requests = watchers.map((one) => ({ createRequest: rpc.WatchCreateRequest.create(one) }));
  const responses = client.responses(callOf(WatchService.watch, ...requests));
  let [created, received] = [0, 0];
  const receive = async (): Promise<void> => {
    const next = await responses.next();
    if (next.done === true || next.value['canceled'] === true) throw new Error('a watch has ended');
    if (next.value['created'] === true) created++;
    received += (next.value['events'] as unknown[] | undefined)?.length ?? 0;
  };
  while (created < watchers.length) await receive();
  return async () => {
    while (received < events) await receive();
    return received;
  };
}

const together =
  (works: readonly Work[]): Work =>
  async () =>
    total(await Promise.all(works.map((work) => work())));

export interface Audience {
  /** Each has its own connection, and receives every event. */
  readonly watchers: number;
  readonly watchPrevKv: boolean;
  readonly fragment: boolean;
  /** Whether there are also many watchers of other keys. */
  readonly idleWatchers: boolean;
}

/** etcd needs quadratic time to split many small events into fragments, which takes minutes. */
const drawFragment = (random: SimRandom, { prefixBytes, valueBytes }: Data): boolean =>
  random.chance(0.3) && prefixBytes + valueBytes >= 1000;

export function drawAudience(random: SimRandom, data: Data): Audience {
  const watchers = random.pick([0, 0, 1, 1, 4]);
  return {
    watchers,
    watchPrevKv: watchers > 0 && random.chance(0.5),
    fragment: watchers > 0 && drawFragment(random, data),
    idleWatchers: random.chance(0.15),
  };
}

/** Extends the work until the audience has received its events. */
export async function watched(scene: Scene, audience: Audience, events: number, work: Work) {
  const { data, size } = scene;
  if (audience.idleWatchers) {
    const idle = numbers(50 * size).map((at) => spanOf(data, END - 2 * at - 2, END - at - 1));
    await watch(scene.connect('root', 'grpc'), idle, 0);
  }
  const watcher = { ...wholeOf(data), prevKv: audience.watchPrevKv, fragment: audience.fragment };
  const clients = connectAll(scene, audience.watchers);
  const watches = await Promise.all(clients.map((client) => watch(client, [watcher], events)));
  return together([work, ...watches]);
}

/** Watchers of all keys receive the whole history. */
const replay: Draw = (random, small) => {
  const { deleted } = small;
  const filter = random.pick([undefined, undefined, deleted > 0 ? 'NOPUT' : 'NODELETE'] as const);
  const options = { prevKv: random.chance(0.5), fragment: drawFragment(random, small) };
  const watchers = random.pick([1, 1, 3]);
  return {
    kind: 'watch replay',
    options: { watchers, filter, ...options },
    effect: 'reads',
    prepare: (scene) => {
      const { data, revisions } = scene;
      const events = filter === 'NOPUT' ? data.deleted : data.keys * data.versions + data.deleted;
      const filters = filter === undefined ? [] : [FilterType[filter]];
      const watcher = { ...wholeOf(data), ...options, filters, startRevision: revisions.empty + 1 };
      const follow = (client: Client) => async () => (await watch(client, [watcher], events))();
      return together(connectAll(scene, watchers).map(follow));
    },
  };
};

/** Watchers of one key each, on one stream, receive its history. */
const resume: Draw = (random) => {
  const options = { prevKv: random.chance(0.5), many: random.chance(0.6) };
  return {
    kind: 'watch single keys',
    options,
    effect: 'reads',
    // Over HTTP/1, etcd stops reading requests once it has responded.
    needsGrpc: options.many,
    prepare: (scene) => {
      const { data, revisions } = scene;
      // A history grows with the size, so its number of watchers must not.
      const many = data.versions > 1 ? data.keys : Math.min(operationsOf(scene), liveKeys(data));
      const length = options.many ? many : 1;
      const fields = { prevKv: options.prevKv, startRevision: revisions.empty + 1 };
      const keys = numbers(length).map((at) => keyOf(data, liveNumber(data, at)));
      const watchers = keys.map((key) => ({ key, ...fields }));
      return async () => (await watch(scene.connect(), watchers, length * data.versions))();
    },
  };
};

export const WATCHES = [replay, replay, resume];
