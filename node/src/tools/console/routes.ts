// The console's API routes.
import { buffer, text } from 'node:stream/consumers';
import { parseId } from '../../foundation/base/ids.ts';
import { putKey, restoreKey } from './changes.ts';
import type { ClusterReads } from './cluster-reads.ts';
import { detailedProblemOf } from './denials.ts';
import { differenceOf, earlierVersions, versionsOf } from './history.ts';
import { previewImport, writeImport } from './import.ts';
import type { Jobs } from './jobs.ts';
import { keyResponse } from './key.ts';
import { leasesOf } from './leases.ts';
import { changesAfter, modRevisionsOf } from './live.ts';
import type { About, ChangeReport } from './messages.ts';
import type { ConsoleOptions } from './options.ts';
import { Parameters, RequestError } from './parameters.ts';
import { previewRevocation, revokeLease } from './revocation.ts';
import { permittedRanges, prefixesIn } from './rights.ts';
import { searchKeys } from './search.ts';
import { deleteEntries, entriesFrom, exportEntries, previewDeletion } from './selection.ts';
import { countsOf, levelOf } from './tree.ts';
import { countPrefixes } from './usage.ts';

export interface Context extends ConsoleOptions {
  readonly reads: ClusterReads;
  readonly jobs: Jobs;
  /** Aborted when the page disconnects. */
  readonly signal: AbortSignal;
  /** The body of a POST request. */
  readonly body: AsyncIterable<Uint8Array>;
}

type Handler<Result> = (parameters: Parameters, context: Context) => Result;

export interface Route {
  readonly method: 'GET' | 'POST';
  /** Rejected unless the console was started with --write. */
  readonly isChange?: boolean;
  /** Each value becomes one line of JSON. Strings are sent unchanged. */
  readonly run: Handler<AsyncIterable<unknown>>;
}

const once = <Result>(respond: Handler<Result | Promise<Result>>) =>
  async function* (parameters: Parameters, context: Context) {
    yield await respond(parameters, context);
  };

const read = (respond: Handler<object>): Route => ({ method: 'GET', run: once(respond) });
const scan = (run: Route['run']): Route => ({ method: 'GET', run });
const job = (run: Route['run']): Route => ({
  method: 'POST',
  run: once((parameters, context) =>
    context.jobs.run(parameters.text('job'), run(parameters, context), (error) =>
      detailedProblemOf(error, parameters, context),
    ),
  ),
});
const change = (run: Handler<AsyncIterable<ChangeReport>>): Route => ({
  ...job(run),
  isChange: true,
});
/** @param write returns the number of keys that it has changed */
const atomicChange = (write: Handler<Promise<number>>): Route =>
  change(once(async (...args) => ({ changed: await write(...args) })));

function leaseIn(parameters: Parameters): bigint {
  const id = parseId(parameters.text('lease'));
  if (id === undefined) throw new RequestError('request', 'Invalid lease ID.');
  return id;
}

export const ROUTES: Readonly<Record<string, Route>> = {
  about: read((_, { client, version, user, isWritable, source }): About => {
    return { version, endpoints: client.endpoints, user, isWritable, source };
  }),
  quorum: read((_, { reads }) => reads.view()),
  rights: read(async (_, { client, user, signal }) => ({
    prefixes: prefixesIn(await permittedRanges(client, user, 'read', signal)),
  })),
  tree: read((parameters, { reads, signal }) => {
    const [from, to] = [parameters.optionalKey('from'), parameters.optionalKey('to')];
    return levelOf(reads, { prefix: parameters.key('prefix'), from, to }, signal);
  }),
  counts: read((parameters, { reads, signal }) =>
    countsOf(reads, parameters.keys('prefixes'), signal),
  ),
  search: scan((parameters, { reads, user, signal }) => {
    const search = {
      prefix: parameters.key('prefix'),
      text: parameters.key('text'),
      where: parameters.choice('where', ['key', 'value']),
      from: parameters.optionalKey('from'),
    };
    return searchKeys(reads, { ...search, user }, signal);
  }),
  key: read(keyResponse),
  versions: read((parameters, { reads, signal }) =>
    versionsOf(reads, parameters.key('key'), parameters.count('limit'), signal),
  ),
  earlier: read((parameters, { reads, signal }) =>
    earlierVersions(reads, parameters.key('key'), parameters.count('before'), signal),
  ),
  difference: read((parameters, { reads, signal }) => {
    const revisions = { from: parameters.count('from'), to: parameters.count('to') };
    return differenceOf(reads, parameters.key('key'), revisions, signal);
  }),
  changes: read((parameters, { reads, signal }) =>
    changesAfter(reads, parameters.key('prefix'), parameters.count('after', 0), signal),
  ),
  'mod-revisions': {
    method: 'POST',
    run: once(async (parameters, { client, body, signal }) => {
      const keys = new Parameters(await text(body)).keys('keys');
      return modRevisionsOf(client, keys, parameters.count('revision'), signal);
    }),
  },
  leases: read(async (parameters, { reads, user, signal }) => {
    if ((await reads.view()).isStale)
      throw new RequestError('quorum', 'There is no quorum, and only a leader knows the TTLs.');
    return leasesOf(reads, { wanted: parseId(parameters.text('wanted')), user }, signal);
  }),
  lease: read(async (parameters, { client, signal }) => ({
    exists: (await client.leases.timeToLive(leaseIn(parameters), { signal })).ttl >= 0,
  })),
  usage: read(async (_, { reads, usage }) => ({
    ...(await reads.view()),
    reported: await usage(),
  })),
  sizes: scan((parameters, { reads, signal }) => {
    const part = { skipped: parameters.count('skipped'), isFlat: parameters.flag('isFlat') };
    return countPrefixes(reads, { prefix: parameters.key('prefix'), ...part }, signal);
  }),
  health: read((_, { examine }) => examine()),
  comparison: read((_, { compare }) => compare()),
  export: {
    method: 'POST',
    async *run(_, { reads, body, signal }) {
      yield* exportEntries(reads, entriesFrom(await text(body)), signal);
    },
  },

  progress: read((parameters, { jobs }) => jobs.progress(parameters.text('job'))),
  stop: { method: 'POST', run: once((parameters, { jobs }) => jobs.stop(parameters.text('job'))) },
  'delete-preview': job(
    once(async (_, { reads, body, signal }) =>
      previewDeletion(reads, entriesFrom(await text(body)), signal),
    ),
  ),
  delete: change(async function* (parameters, { client, reads, body, signal }) {
    const entries = entriesFrom(await text(body));
    const revision = parameters.count('revision');
    yield* deleteEntries(client, reads, { entries, revision }, signal);
  }),
  'import-preview': job((_, { client, body, isWritable, signal }) =>
    previewImport(client, { file: body, revision: 0, isReadOnly: !isWritable }, signal),
  ),
  import: change((parameters, { client, body, signal }) => {
    const revision = parameters.count('revision');
    const keepsExpired = parameters.flag('keepsExpired');
    return writeImport(client, { file: body, revision, keepsExpired }, signal);
  }),
  'revoke-preview': job(
    once((parameters, { client, signal }) =>
      previewRevocation(client, leaseIn(parameters), signal),
    ),
  ),
  revoke: atomicChange((parameters, { client, signal }) =>
    revokeLease(client, leaseIn(parameters), parameters.text('digest'), signal),
  ),
  put: atomicChange(async (parameters, { client, body, signal }) => {
    const key = parameters.key('key');
    const expected = parameters.count('expected');
    await putKey(client, { key, value: await buffer(body), expected }, signal);
    return 1;
  }),
  restore: atomicChange(async (parameters, { client, signal }) => {
    const restore = {
      key: parameters.key('key'),
      expected: parameters.count('expected'),
      revision: parameters.count('revision'),
      dropsLease: parameters.flag('dropsLease'),
    };
    await restoreKey(client, restore, signal);
    return 1;
  }),
};
