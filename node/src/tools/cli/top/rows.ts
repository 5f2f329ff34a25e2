// Merges the members' reports into cluster-wide rows. Sizes and writes are replicated, so they come
// from the most up-to-date member. Client activity is summed.
import { latin1FromBytes } from '../../../foundation/base/index.ts';
import type { ClientUsage, PrefixUsage, UsageResult } from '../../../foundation/client/index.ts';
import type { MemberReport } from './members.ts';

const PREFIX_SUMS = ['reads', 'events', 'leaseRenewals'] as const;
const CLIENT_SUMS = ['requests', 'receivedBytes', 'sentBytes', 'cpuMicros'] as const;

/** Per second since the previous reports; undefined if there are none. */
export type Rates<Name extends string> = { [name in Name]: number } | undefined;

export interface PrefixRow extends Omit<PrefixUsage, 'prefix'> {
  /** Undefined for the row that aggregates untracked prefixes. */
  readonly prefix: Uint8Array | undefined;
  readonly rates: Rates<'writes' | (typeof PREFIX_SUMS)[number]>;
}

export interface ClientRow extends ClientUsage {
  readonly isOther: boolean;
  readonly rates: Rates<(typeof CLIENT_SUMS)[number]>;
}

/** A member's report and the comparable previous one. */
interface ReportPair {
  readonly now: UsageResult;
  readonly before: UsageResult | undefined;
  readonly seconds: number;
}

export function prefixRows(
  reports: readonly MemberReport[],
  former: readonly MemberReport[],
): PrefixRow[] {
  const pairs = pairReports(reports, former);
  const newest = pairs.reduce((a, b) => (b.now.header.revision > a.now.header.revision ? b : a));
  const rows = new Map<string, Mutable<PrefixRow>>();
  for (const one of [newest, ...pairs.filter((each) => each !== newest)]) {
    const before = usesOf(one.before);
    for (const [name, use] of usesOf(one.now)) {
      const row = rows.get(name) ?? emptyPrefix(use, name === OTHER, one.before !== undefined);
      rows.set(name, row);
      const earlier = before.get(name);
      if (one === newest) {
        const { keys, liveBytes, historyBytes, writes } = use;
        Object.assign(row, { keys, liveBytes, historyBytes, writes });
        if (row.rates) row.rates.writes = rate(writes, earlier?.writes, one.seconds);
      }
      row.watchers += use.watchers;
      for (const sum of PREFIX_SUMS) {
        row[sum] += use[sum];
        if (row.rates) row.rates[sum] += rate(use[sum], earlier?.[sum], one.seconds);
      }
    }
  }
  return [...rows.values()].filter(({ prefix, ...row }) => prefix !== undefined || isUsed(row));
}

export function clientRows(
  reports: readonly MemberReport[],
  former: readonly MemberReport[],
): ClientRow[] {
  const rows = new Map<string, Mutable<ClientRow>>();
  for (const one of pairReports(reports, former)) {
    const before = clientsOf(one.before);
    for (const [name, use] of clientsOf(one.now)) {
      const row = rows.get(name) ?? emptyClient(use, name === OTHER, one.before !== undefined);
      rows.set(name, row);
      row.heldBytes += use.heldBytes;
      row.watchers += use.watchers;
      for (const sum of CLIENT_SUMS) {
        row[sum] += use[sum];
        if (row.rates) row.rates[sum] += rate(use[sum], before.get(name)?.[sum], one.seconds);
      }
    }
  }
  return [...rows.values()].filter((row) => !row.isOther || row.requests > 0);
}

type Mutable<Row> = { -readonly [name in keyof Row]: Row[name] };

/** Cannot collide with a real key, because keys are Latin-1. */
const OTHER = '\uffff';

function pairReports(
  reports: readonly MemberReport[],
  former: readonly MemberReport[],
): ReportPair[] {
  return reports.flatMap(({ name, report: now }) => {
    if (now === undefined) return [];
    const last = former.find((each) => each.name === name)?.report;
    // A member's counters reset when it restarts.
    const before = last !== undefined && last.countedMs < now.countedMs ? last : undefined;
    return [{ now, before, seconds: (now.countedMs - (before?.countedMs ?? 0)) / 1000 }];
  });
}

function usesOf(report: UsageResult | undefined): Map<string, PrefixUsage> {
  const uses = new Map(report?.prefixes.map((use) => [latin1FromBytes(use.prefix), use]));
  if (report?.other !== undefined) uses.set(OTHER, report.other);
  return uses;
}

function clientsOf(report: UsageResult | undefined): Map<string, ClientUsage> {
  const uses = new Map(
    report?.clients.map((use) => [JSON.stringify([use.user, use.certificate, use.address]), use]),
  );
  if (report?.otherClients !== undefined) uses.set(OTHER, report.otherClients);
  return uses;
}

/** A counter resets when its row is merged into "other". */
function rate(now: number, before = 0, seconds: number): number {
  return (now >= before ? now - before : now) / Math.max(seconds, 0.001);
}

function emptyPrefix(
  { prefix }: PrefixUsage,
  isOther: boolean,
  hasRates: boolean,
): Mutable<PrefixRow> {
  return {
    prefix: isOther ? undefined : prefix,
    keys: 0,
    liveBytes: 0,
    historyBytes: 0,
    writes: 0,
    reads: 0,
    watchers: 0,
    events: 0,
    leaseRenewals: 0,
    rates: hasRates ? { writes: 0, reads: 0, events: 0, leaseRenewals: 0 } : undefined,
  };
}

function emptyClient(use: ClientUsage, isOther: boolean, hasRates: boolean): Mutable<ClientRow> {
  return {
    ...use,
    isOther,
    requests: 0,
    receivedBytes: 0,
    sentBytes: 0,
    cpuMicros: 0,
    heldBytes: 0,
    watchers: 0,
    rates: hasRates ? { requests: 0, receivedBytes: 0, sentBytes: 0, cpuMicros: 0 } : undefined,
  };
}

const isUsed = ({ keys, writes, reads }: Omit<PrefixRow, 'prefix'>): boolean =>
  keys + writes + reads > 0;
