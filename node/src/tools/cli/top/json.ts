// `binnacle top -o json`: machine-readable output with unformatted numbers.
import { formatId, textFromUtf8 } from '../../../foundation/base/index.ts';
import type { MemberReport } from './members.ts';
import { clientRows, prefixRows, type Rates } from './rows.ts';
import { escapeForTerminal } from './table.ts';

export function reportJson(
  reports: readonly MemberReport[],
  former: readonly MemberReport[],
): string {
  const prefixes = prefixRows(reports, former).map(({ prefix, rates, ...row }) => ({
    // Invalid UTF-8 is escaped, as in the table.
    prefix: prefix && (textFromUtf8(prefix) ?? escapeForTerminal(prefix)),
    ...row,
    ...namedRates(rates),
  }));
  const clients = clientRows(reports, former).map(({ isOther, rates, ...row }) => ({
    ...row,
    ...(isOther && { isOther }),
    ...namedRates(rates),
  }));
  const members = reports.map(({ name, report, problem }) => ({
    name,
    ...(report && { id: formatId(report.header.memberId), countedMs: report.countedMs }),
    ...(problem !== undefined && { problem }),
  }));
  const isOther = ({ prefix }: { prefix: unknown }): boolean => prefix === undefined;
  return JSON.stringify(
    {
      members,
      prefixes: prefixes.filter((row) => !isOther(row)),
      otherPrefixes: prefixes.find(isOther),
      clients,
    },
    undefined,
    2,
  );
}

/** Names the rates like `writesPerSecond`. */
function namedRates(rates: Rates<string>): Record<string, number> {
  return Object.fromEntries(
    Object.entries(rates ?? {}).map(([name, value]) => [
      `${name}PerSecond`,
      Math.round(value * 10) / 10,
    ]),
  );
}
