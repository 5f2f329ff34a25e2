// Findings about clocks that differ. Latency only widens the measured range, so it is never taken
// for skew.
import { ageText } from '../../foundation/base/humanize.ts';
import type { Finding } from './finding.ts';
import { nameOf } from './names.ts';
import type { Observation } from './observation.ts';

/** As in etcd's warning about clock drift. */
const MEMBER_SKEW_MS = 1_000;
/** This machine may be a workstation. */
const OWN_SKEW_MS = 60_000;
const ADVICE =
  'synchronize the clocks with NTP. Certificates, tokens, backup retention and restores to a point in time depend on them';

export function clockFindings({ endpoints, members }: Observation): Finding[] {
  const clocks = endpoints.flatMap((one) =>
    one.clockOffset ? { name: nameOf(one, members), ...one.clockOffset } : [],
  );
  const own = { name: 'this machine', minMs: 0, maxMs: 0 };
  const what = skewAmong(clocks, MEMBER_SKEW_MS) ?? skewAmong([own, ...clocks], OWN_SKEW_MS);
  return what === undefined ? [] : [{ severity: 'warning', what, advice: ADVICE }];
}

function skewAmong(clocks: { name: string; minMs: number; maxMs: number }[], limitMs: number) {
  const latestMs = Math.max(...clocks.map(({ minMs }) => minMs));
  const earliestMs = Math.min(...clocks.map(({ maxMs }) => maxMs));
  if (latestMs - earliestMs <= limitMs) return undefined;
  const isAhead = ({ minMs, maxMs }: (typeof clocks)[number]) =>
    minMs + maxMs > latestMs + earliestMs;
  const names = (ahead: boolean): string =>
    clocks.flatMap((one) => (isAhead(one) === ahead ? one.name : [])).join(', ');
  return `clock skew: the time on ${names(true)} is ${ageText(latestMs - earliestMs)} ahead of that on ${names(false)}`;
}
