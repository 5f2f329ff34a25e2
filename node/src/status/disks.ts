// Findings about members that report a slow disk.
import type { DiskProblem } from '../client/metrics-text.ts';
import { STATES } from './states.ts';
import type { Finding } from './finding.ts';

export function diskFindings(name: string, problem: DiskProblem | undefined): Finding[] {
  if (problem !== 'slow') return [];
  return [
    {
      severity: 'warning',
      what: `the disk of ${name} is slow: syncs take 100 ms or more, which delays writes through this member`,
      advice: STATES['disk-stalled'].advice,
    },
  ];
}
