// `binnacle backup diff`: the keys that differ between two states.
import {
  EMPTY_BYTES,
  bytesFromLatin1,
  equalBytes,
  printable,
} from '../../../foundation/base/index.ts';
import { fieldsOf } from '../../../foundation/client/export.ts';
import { Client } from '../../../foundation/client/index.ts';
import { openClient } from '../../../operations/cluster-access/index.ts';
import { changedLines } from '../../console/index.ts';
import { tunnels } from '../../../foundation/platform/tunnels.ts';
import {
  clusterReader,
  pairsOf,
  storeReader,
  withStateOf,
  type KeyPair,
  type KeyReader,
} from '../../../operations/recovery/index.ts';
import type { Flags } from '../../terminal/flags.ts';
import { formatOf } from '../../terminal/output.ts';
import { POINT_NAMES, VALUES } from '../../terminal/point-flags.ts';
import { note } from '../../terminal/progress.ts';
import type { KeyValue } from '../../../foundation/wire/gen/kv.ts';
import { podAccess } from '../ctl/pod-access.ts';
import { displayed, selectionOf } from './archive-flags.ts';
import { accessOf, selectedKit } from './cluster.ts';
import { destinationArgument } from './flags.ts';
import { writeOutput } from './output-file.ts';
import { openSource } from './source.ts';

type Change = 'created' | 'deleted' | 'modified';

export async function runDiff(args: readonly string[], flags: Flags): Promise<void> {
  const selection = selectionOf(flags);
  const isJson = formatOf(flags) === 'json';
  const first = destinationArgument(args);
  const print = (earlier: KeyReader, later: KeyReader): Promise<void> =>
    writeOutput(textOf(pairsOf(earlier, later, selection), isJson, flags.bool(VALUES.name)), '-');

  using from = await openSource(first, flags);
  if (args.length < 2 && !POINT_NAMES.some((name) => flags.isGiven(`to-${name}`))) {
    using client = await runningCluster(flags);
    // Opening the source can take minutes, so an unreachable cluster must fail first.
    await client.cluster.list();
    note(`comparing ${from.title} with the running cluster`);
    return await withStateOf(from, (state) => print(storeReader(state), clusterReader(client)));
  }
  const second = destinationArgument(args.slice(1)) || first;
  using to = await openSource(second, flags.withPrefixed('to-', POINT_NAMES));
  note(`comparing ${from.title} with ${to.title}`);
  await withStateOf(from, (earlier) =>
    withStateOf(to, (later) => print(storeReader(earlier), storeReader(later))),
  );
}

async function runningCluster(flags: Flags): Promise<Client> {
  const pod = tunnels() && podAccess();
  if (!pod) return openClient(await accessOf(flags, await selectedKit(flags)));
  return new Client({ endpoints: [pod.endpoint], ...(pod.tls && { tls: pod.tls }), ...pod.login });
}

/** Revisions are no difference, because a restore or a copy has other ones. */
function changeOf({ before, after }: KeyPair): Change | undefined {
  if (before === undefined) return 'created';
  if (after === undefined) return 'deleted';
  return before.lease === after.lease && equalBytes(before.value, after.value)
    ? undefined
    : 'modified';
}

async function* textOf(pairs: AsyncIterable<KeyPair>, isJson: boolean, showsValues: boolean) {
  const counts = { deleted: 0, modified: 0, created: 0, unchanged: 0 };
  let separator = '[';
  for await (const pair of pairs) {
    const change = changeOf(pair);
    counts[change ?? 'unchanged']++;
    if (change === undefined) continue;
    const lines = showsValues ? await linesOf(pair) : undefined;
    if (isJson) yield `${separator}\n${printable(JSON.stringify(jsonOf(pair, change, lines)))}`;
    else {
      yield `${change.padEnd(10)}${displayed(bytesFromLatin1(pair.key))}\n`;
      yield (lines ?? []).map((line) => `  ${printable(line)}\n`).join('');
    }
    separator = ',';
  }
  if (isJson) yield separator === '[' ? '[]\n' : '\n]\n';
  note(
    Object.entries(counts)
      .map(([change, count]) => `${count} ${change}`)
      .join(', '),
  );
}

async function linesOf({ before, after }: KeyPair): Promise<string[]> {
  const values = [before?.value ?? EMPTY_BYTES, after?.value ?? EMPTY_BYTES] as const;
  if (before && after && equalBytes(...values)) return ['Only the lease differs.'];
  const { lines, note: remark } = await changedLines(...values);
  return remark === '' ? [...lines] : [...lines, remark];
}

/** @param diff given with --values */
function jsonOf({ before, after }: KeyPair, change: Change, diff: string[] | undefined): object {
  const { key, keyBase64 } = fieldsOf({ ...(before ?? after!), value: EMPTY_BYTES });
  const sideOf = (kv: KeyValue): object => {
    const fields = Object.entries(fieldsOf(diff ? kv : { ...kv, value: EMPTY_BYTES }));
    const omitted = diff ? /^key/ : /^(key|value)/;
    return Object.fromEntries(fields.filter(([name]) => !omitted.test(name)));
  };
  return {
    key,
    keyBase64,
    change,
    from: before && sideOf(before),
    to: after && sideOf(after),
    diff,
  };
}
