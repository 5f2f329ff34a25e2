// Findings from the members' data checks.
import { stateFinding, type Finding } from './finding.ts';
import { nameOf } from './names.ts';
import type { EndpointObservation, Observation } from './observation.ts';

/** A rebuild is reported for this long. */
const RECENT_MS = 24 * 3_600_000;
/** A few pages with very long keys can never have a checksum. */
const FULL_COVERAGE = 0.999;

export function dataCheckFindings(one: EndpointObservation, seen: Observation): Finding[] {
  const state = one.dataCheck;
  if (state === undefined) return [];
  const name = nameOf(one, seen.members);
  const isAlone = seen.members.length === 1;
  const findings: Finding[] = [];
  if (state.isDamaged) findings.push(stateFinding(name, isAlone ? 'damaged-alone' : 'damaged'));
  if (state.checksumCoverage !== undefined && state.checksumCoverage < FULL_COVERAGE)
    findings.push({
      severity: 'note',
      what: `${Math.floor(state.checksumCoverage * 100)}% of the database pages of ${name} have a checksum`,
      advice:
        'etcd or an older Binnacle wrote the others; a defragmentation rewrites them: `binnacle ctl defrag --cluster`',
    });
  if (state.hasNoMajority) findings.push(stateFinding(name, 'no-majority'));
  if (state.rebuiltAtMs > 0 && seen.nowMs - state.rebuiltAtMs < RECENT_MS)
    findings.push({
      severity: 'warning',
      what: `${name} had a corrupt database, and rebuilt it at ${new Date(state.rebuiltAtMs).toISOString()}`,
      advice: "check its machine's disk and memory; see docs/alerts/data-corrupt.md",
    });
  return findings;
}
