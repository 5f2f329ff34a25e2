// How `binnacle top` merges and displays the members' reports.
import { stripVTControlCharacters } from 'node:util';
import { expect, test } from 'vitest';
import { utf8FromText } from '../../../foundation/base/index.ts';
import type { ClientUsage, PrefixUsage, UsageResult } from '../../../foundation/client/index.ts';
import { reportJson } from './json.ts';
import type { MemberReport } from './members.ts';
import { clientRows, prefixRows } from './rows.ts';
import { CLIENTS, PREFIXES, sorted, tableLines } from './table.ts';
import { View } from './view.ts';

const header = { clusterId: 1n, memberId: 1n, revision: 10, raftTerm: 1 };

function prefix(name: string, counts: Partial<PrefixUsage> = {}): PrefixUsage {
  const none = { keys: 0, liveBytes: 0, historyBytes: 0, writes: 0, reads: 0 };
  return {
    prefix: utf8FromText(name),
    ...none,
    watchers: 0,
    events: 0,
    leaseRenewals: 0,
    ...counts,
  };
}

function client(address: string, counts: Partial<ClientUsage> = {}): ClientUsage {
  const none = { requests: 0, receivedBytes: 0, sentBytes: 0, cpuMicros: 0 };
  return {
    user: '',
    certificate: '',
    address,
    ...none,
    heldBytes: 0,
    watchers: 0,
    ...counts,
  };
}

function reportOf(name: string, told: Partial<UsageResult> = {}): MemberReport {
  const report: UsageResult = {
    header,
    countedMs: 1000,
    depth: 2,
    prefixes: [],
    other: undefined,
    clients: [],
    otherClients: undefined,
    ...told,
  };
  return { name, report, problem: undefined };
}

const AWAY: MemberReport = { name: 'c', report: undefined, problem: 'is unreachable: timeout' };

test('sizes and writes come from the most up-to-date member, and the rest is summed', () => {
  const pods = (reads: number, keys: number) =>
    prefix('/registry/pods/', { keys, liveBytes: keys * 100, writes: keys, reads, watchers: 1 });
  const reports = [
    reportOf('a', { prefixes: [pods(5, 7)], header: { ...header, revision: 9 } }),
    reportOf('b', { prefixes: [pods(6, 8)] }),
    AWAY,
  ];
  expect(prefixRows(reports, [])).toMatchObject([
    { keys: 8, liveBytes: 800, writes: 8, reads: 11, watchers: 2, rates: undefined },
  ]);
});

test('rates cover the time between two reports, or since a member restarted', () => {
  const at = (countedMs: number, writes: number, requests: number) =>
    reportOf('a', {
      countedMs,
      prefixes: [prefix('x/', { writes })],
      clients: [client('10.0.0.1', { requests })],
    });
  const [row] = prefixRows([at(3000, 50, 0)], [at(1000, 10, 0)]);
  expect(row?.rates?.writes).toBe(20);
  const [ofClient] = clientRows([at(3000, 0, 9)], [at(1000, 0, 5)]);
  expect(ofClient?.rates?.requests).toBe(2);
  expect(prefixRows([at(500, 10, 0)], [at(90_000, 9000, 0)])[0]?.rates).toBeUndefined();
});

test('the same client on several members is one row', () => {
  const of = (name: string, requests: number) =>
    reportOf(name, { clients: [client('10.0.0.1', { certificate: 'apiserver', requests })] });
  const rows = clientRows([of('a', 3), of('b', 4)], []);
  expect(rows.map(CLIENTS.label)).toEqual(['apiserver 10.0.0.1']);
  expect(rows[0]?.requests).toBe(7);
});

test('a table fits the terminal, keeps its sort column, and escapes control characters', () => {
  const names = ['/registry/a-resource-with-a-long-name.example.com/', 'evil\x1b[2J\n/', ''];
  const rows = prefixRows([reportOf('a', { prefixes: names.map((name) => prefix(name)) })], []);
  const last = PREFIXES.columns.at(-1)!;
  for (const width of [20, 40, 80, 200]) {
    const lines = tableLines(PREFIXES, rows, last, width);
    for (const line of lines) expect(line.length).toBeLessThanOrEqual(width);
    expect(lines[0]).toContain(width === 20 ? 'PREFIX' : 'RENEWALS/S▼');
    expect(lines.join('')).toBe(stripVTControlCharacters(lines.join('')).replaceAll('\n', ''));
  }
});

test('rows are sorted by the requested column, and an unknown column is rejected', () => {
  const report = reportOf('a', {
    prefixes: [prefix('small/', { liveBytes: 1, keys: 9 }), prefix('large/', { liveBytes: 5 })],
  });
  const view = new View('keys');
  view.take([report], []);
  expect(view.prefixes.lines(0, 1, 100)[1]).toContain('small/');
  expect(sorted(view.prefixes.rows, PREFIXES.columns[0]!).map(PREFIXES.label)).toEqual([
    'large/',
    'small/',
  ]);
  expect(() => new View('kyes')).toThrow('did you mean keys?');
});

test('unreachable members are listed in both text and JSON', () => {
  const reports = [reportOf('a', { prefixes: [prefix('x/', { keys: 1 })] }), AWAY];
  const view = new View('');
  view.take(reports, []);
  expect(view.text(0)).toContain('! excluding c, which is unreachable: timeout');
  const json: unknown = JSON.parse(reportJson(reports, []));
  expect(json).toMatchObject({
    members: [
      { name: 'a', id: '1' },
      { name: 'c', problem: 'is unreachable: timeout' },
    ],
    prefixes: [{ prefix: 'x/', keys: 1 }],
  });
});
