// What a seed decides before its members start.
import { SimRandom } from '../simulation/world/random.ts';
import { MIB } from './data.ts';

export const SCENARIOS = ['clients', 'background', 'full', 'sequence'] as const;
export type Scenario = (typeof SCENARIOS)[number];
const CYCLE = ['clients', 'background', 'full', 'sequence', 'full'] as const;

/** What a member does continuously once it is configured for it. */
const FEATURES = ['auth', 'audit', 'data check', 'auto-defragment'] as const;
type Feature = (typeof FEATURES)[number];

export interface Plan {
  readonly seed: number;
  readonly scenario: Scenario;
  readonly limitBytes: number;
  readonly members: number;
  readonly features: readonly Feature[];
  /** How long a stalled client reads nothing. */
  readonly stallMs: number;
}

/** The periods share no factor, so 60 consecutive seeds have every combination. */
export function planOf(
  seed: number,
  scenario: Scenario = CYCLE[(seed - 1) % CYCLE.length]!,
  limitBytes = (seed % 4 === 0 ? 2048 : 512) * MIB,
): Plan {
  const random = new SimRandom(seed).fork('features');
  const hasFeatures = scenario === 'background' || scenario === 'full';
  return {
    seed,
    scenario,
    limitBytes,
    members: seed % 3 === 0 ? 3 : 1,
    features: hasFeatures ? FEATURES.filter(() => random.chance(0.3)) : [],
    stallMs: stallMsOf(scenario, seed),
  };
}

function stallMsOf(scenario: Scenario, seed: number): number {
  // A stall would be a pause before the next operation.
  if (scenario === 'sequence') return 20;
  return scenario === 'clients' && seed % 10 === 0 ? 40_000 : 1000;
}

/** The options that repeat the seed. */
export const titleOf = ({ seed, scenario, limitBytes }: Plan): string =>
  `--seed ${seed} --scenario ${scenario} --limit-mib ${limitBytes / MIB}`;

export function flagsOf(plan: Plan, auditLog: string, auditPolicy: string): string[] {
  const ofFeature: Record<Feature, string[]> = {
    auth: ['--bcrypt-cost=4', '--auth-token-ttl=3600'],
    audit: [
      `--audit-log-path=${auditLog}`,
      `--audit-policy-file=${auditPolicy}`,
      '--audit-log-maxbackup=1',
    ],
    'data check': ['--data-check', '--data-check-interval=1s', '--corrupt-check-time=5s'],
    'auto-defragment': ['--auto-defragment'],
  };
  return [
    `--quota-backend-bytes=${8192 * MIB}`,
    `--election-timeout=${electionTimeoutMs(plan)}`,
    // These only shorten the filling and the compaction.
    ...(plan.scenario === 'clients'
      ? []
      : ['--max-txn-ops=2000', '--compaction-sleep-interval=1ms']),
    ...plan.features.flatMap((feature) => ofFeature[feature]),
  ];
}

/**
 * A long one extends the timeout of requests, which a busy disk can reach. It also delays the
 * first election of three members, and the expiry of a lease.
 */
function electionTimeoutMs({ scenario, members }: Plan): number {
  if (scenario === 'background') return 5000;
  return members === 1 ? 30_000 : 8000;
}
