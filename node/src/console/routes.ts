// The console's API routes.
import { buffer, text } from 'node:stream/consumers';
import { parseId } from '../base/ids.ts';
import { putKey } from './changes.ts';
import type { ClusterReads } from './cluster-reads.ts';
import { differenceOf, earlierVersions, versionsOf } from './history.ts';
import { importKeys } from './import.ts';
import { editResponse, keyResponse } from './key.ts';
import { leasesOf, locksOf } from './leases.ts';
import { changesOf } from './live.ts';
import type { About } from './messages.ts';
import type { ConsoleOptions } from './options.ts';
import { RequestError, type Parameters } from './parameters.ts';
import { readablePrefixes } from './rights.ts';
import { searchKeys } from './search.ts';
import { deleteEntries, entriesFrom, exportEntries, previewDeletion } from './selection.ts';
import { levelOf } from './tree.ts';
import { countPrefixes } from './usage.ts';

export interface Context extends ConsoleOptions {
  readonly reads: ClusterReads;
  /** Aborted when the page disconnects. */
  readonly signal: AbortSignal;
  /** The body of a POST request. */
  readonly body: AsyncIterable<Uint8Array>;
}

type Run = (parameters: Parameters, context: Context) => AsyncIterable<unknown>;

export interface Route {
  readonly method: 'GET' | 'POST';
  /** Rejected unless the console was started with --write. */
  readonly isChange: boolean;
  /** Each value becomes one line of JSON. Strings are sent unchanged. */
  readonly run: Run;
}

const read = (run: Run): Route => ({ method: 'GET', isChange: false, run });
/** A read whose parameters are too long for a URL. */
const readLong = (run: Run): Route => ({ method: 'POST', isChange: false, run });
const change = (run: Run): Route => ({ method: 'POST', isChange: true, run });

/** A route with a single result. */
const once = (respond: (parameters: Parameters, context: Context) => unknown): Run =>
  async function* (parameters, context) {
    yield await respond(parameters, context);
  };

export const ROUTES: Readonly<Record<string, Route>> = {
  about: read(
    once((_, { client, version, user, isWritable }): About => {
      return { version, endpoints: client.endpoints, user, isWritable };
    }),
  ),
  rights: read(once((_, { client, user, signal }) => readablePrefixes(client, user, signal))),
  tree: read((parameters, { reads, signal }) =>
    levelOf(
      reads,
      { prefix: parameters.key('prefix'), from: parameters.optionalKey('from') },
      signal,
    ),
  ),
  counts: read(async function* (parameters, { reads, signal }) {
    const view = await reads.view();
    for (const prefix of parameters.keys('prefixes'))
      yield (await reads.range(prefix, { prefix: true, countOnly: true, signal }, view)).count;
  }),
  search: read((parameters, { reads, signal }) =>
    searchKeys(
      reads,
      {
        prefix: parameters.key('prefix'),
        text: parameters.key('text'),
        where: parameters.choice('where', ['key', 'value']),
        from: parameters.optionalKey('from'),
      },
      signal,
    ),
  ),
  key: read(once(keyResponse)),
  edit: read(once(editResponse)),
  versions: read((parameters, { reads, signal }) =>
    versionsOf(reads, parameters.key('key'), parameters.count('before', 0), signal),
  ),
  lives: read((parameters, { client, signal }) =>
    earlierVersions(client, parameters.key('key'), parameters.count('before'), signal),
  ),
  difference: read(
    once((parameters, { reads, signal }) => {
      const revisions = { from: parameters.count('from'), to: parameters.count('to') };
      return differenceOf(reads, parameters.key('key'), revisions, signal);
    }),
  ),
  watch: read((parameters, { client, signal }) =>
    changesOf(client, parameters.key('key'), parameters.flag('isPrefix'), signal),
  ),
  leases: read((_, { client, signal }) => leasesOf(client, signal)),
  locks: read((_, { client, reads, signal }) => locksOf(client, reads, signal)),
  usage: read(once(async (_, { usage }) => (await usage()) ?? null)),
  sizes: read((parameters, { reads, signal }) =>
    countPrefixes(reads, parameters.key('prefix'), signal),
  ),
  health: read(once((parameters, { examine }) => examine(parameters.flag('comparesContents')))),
  export: readLong(async function* (_, { reads, body, signal }) {
    yield* exportEntries(reads, entriesFrom(await text(body)), signal);
  }),
  'delete-preview': readLong(
    once(async (_, { reads, body, signal }) =>
      previewDeletion(reads, entriesFrom(await text(body)), signal),
    ),
  ),
  'import-preview': readLong((_, { client, body, isWritable, signal }) =>
    importKeys(client, { file: body, revision: 0, isReadOnly: !isWritable }, signal),
  ),
  put: change(
    once(async (parameters, { client, body, signal }) => {
      const key = parameters.key('key');
      const expected = parameters.count('expected');
      return putKey(client, { key, value: await buffer(body), expected }, signal);
    }),
  ),
  'put-back': change(
    once(async (parameters, { client, signal }) => {
      const key = parameters.key('key');
      const expected = parameters.count('expected');
      const old = await client.get(key, { revision: parameters.count('revision'), signal });
      if (old === undefined)
        throw new RequestError('request', 'The key did not exist at that revision.');
      return putKey(client, { key, value: old.value, expected }, signal);
    }),
  ),
  delete: change(async function* (parameters, { client, reads, body, signal }) {
    const entries = entriesFrom(await text(body));
    const revision = parameters.count('revision');
    yield* deleteEntries(client, reads, { entries, revision }, signal);
  }),
  import: change((parameters, { client, body, signal }) =>
    importKeys(
      client,
      {
        file: body,
        revision: parameters.count('revision'),
        keepsExpired: parameters.flag('keepsExpired'),
      },
      signal,
    ),
  ),
  revoke: change(
    once(async (parameters, { client, signal }) => {
      const id = parseId(parameters.text('lease'));
      if (id === undefined) throw new RequestError('request', 'Invalid lease ID.');
      await client.leases.revoke(id, { signal });
      return true;
    }),
  ),
};
