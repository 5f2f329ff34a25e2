// Failures that leave a healthy quorum, one at a time, and how long each may delay a request. The
// bounds are for the default timeouts, and for messages and syncs that take a few milliseconds.
import { LARGE_KEYS } from '../../../node/src/store/apply/index.ts';
import type { Host } from '../cluster/host.ts';
import type { Scenario } from '../scenario.ts';
import { memberOn } from '../testing/story.ts';
import type { FaultMaker, Nemesis } from './nemesis.ts';
import { closeConnections, cutFor, flapFor, linksBetween, type Link } from './network-faults.ts';
import { Probes, type Expectation } from './probes.ts';
import { scenarioOf } from './profiles.ts';

/** Longer than any bound, so that waiting for the end of the outage does not meet it. */
const OUTAGE_MS = 4_000;
/** A link that was down is avoided for up to five election timeouts. */
const RECOVERY_MS = 6_000;
const NO_TIMEOUT_MS = 250;
const REROUTING_MS = 1_200;
const ELECTION_MS = 2_500;

interface Cast {
  readonly nemesis: Nemesis;
  readonly victim: Host;
  readonly others: readonly Host[];
  readonly isLeader: boolean;
}

interface Outage extends Expectation {
  start(): void;
}

const namesOf = (hosts: readonly Host[]): string[] => hosts.map(({ name }) => name);

const crash =
  (how: 'process' | 'power') =>
  ({ nemesis, victim, others, isLeader }: Cast): Outage => ({
    serving: others,
    boundMs: isLeader && how === 'power' ? ELECTION_MS : NO_TIMEOUT_MS,
    start() {
      victim.kill(how);
      nemesis.startLater(victim, OUTAGE_MS);
    },
  });

const detour =
  (choose: (cast: Cast) => Link[], breakLinks = cutFor) =>
  (cast: Cast): Outage => ({
    serving: [cast.victim, ...cast.others],
    boundMs: REROUTING_MS,
    start: () => breakLinks(cast.nemesis, choose(cast), OUTAGE_MS),
  });

/** Including those with learners, which relay messages too. */
const allLinks = ({ nemesis, victim }: Cast): Link[] =>
  linksBetween([victim.name], namesOf(nemesis.memberHosts().filter((host) => host !== victim)));

/** All of the victim's links, except those with one follower. */
const allButOne = ({ victim, others }: Cast): Link[] =>
  linksBetween([victim.name], namesOf(others.slice(0, -1)));

function oneWay({ nemesis, victim }: Cast, links: Link[]): Link[] {
  const end = nemesis.parts.random.below(2);
  return links.filter((link) => link[end] === victim.name);
}

/**
 * No bound could hold if each retry were lost at random, but a stream that loses packets stalls.
 */
function flapWithRetransmission(nemesis: Nemesis, links: readonly Link[], spanMs: number): void {
  for (const [from, to] of links) nemesis.parts.cluster.network.retransmitFor(from, to, spanMs);
  flapFor(nemesis, links, spanMs);
}

const OUTAGES: Readonly<Record<string, (cast: Cast) => Outage>> = {
  kill: crash('process'),
  power: crash('power'),
  partial: detour(allButOne),
  oneWay: detour((cast) => oneWay(cast, allButOne(cast))),
  flapping: detour(allButOne, flapWithRetransmission),
  isolated: (cast) => ({
    serving: cast.others,
    rejecting: cast.victim,
    boundMs: cast.isLeader ? ELECTION_MS : NO_TIMEOUT_MS,
    start: () => cutFor(cast.nemesis, allLinks(cast), OUTAGE_MS),
  }),
  // A leader that can send but not receive has to step down before the others time out.
  halfIsolated: (cast) => ({
    serving: cast.others,
    boundMs: cast.isLeader ? ELECTION_MS + 1_000 : NO_TIMEOUT_MS,
    start: () => cutFor(cast.nemesis, oneWay(cast, allLinks(cast)), OUTAGE_MS),
  }),
  hungDisk: ({ nemesis, victim, others }) => ({
    serving: [victim, ...others],
    boundMs: NO_TIMEOUT_MS,
    start() {
      // A large operation waits for the database, and some members treat every delete as large.
      memberOn(victim).state.pace.largeKeys = LARGE_KEYS;
      victim.disk.stall(nemesis.parts.scheduler.nowMs + OUTAGE_MS);
    },
  }),
  closedConnections: ({ nemesis, victim, others }) => ({
    serving: [victim, ...others],
    boundMs: REROUTING_MS,
    start: () => closeConnections(nemesis, victim),
  }),
};

export const OUTAGE_NAMES = Object.keys(OUTAGES);

/** One kind of outage, first of the leader and then of a follower. */
export function outageScenario(seed: number, how: string, members = 3): Scenario {
  const laterMs = 2_000 + OUTAGE_MS + RECOVERY_MS;
  const faults: Scenario['faults'] = [
    { kind: 'outage', how, target: 'leader', atMs: 1_500 },
    { kind: 'outage', how, target: 'follower', atMs: laterMs },
  ];
  return {
    ...scenarioOf(seed, 'availability'),
    members,
    learners: 0,
    faults,
    faultMs: laterMs + OUTAGE_MS,
    calmMs: 4_000,
  };
}

export const outage: FaultMaker = (fault, nemesis) => {
  const { cluster, random, scheduler } = nemesis.parts;
  const leader = cluster.leader();
  const victim = nemesis.target(fault);
  if (!leader || !victim || nemesis.disturbances > 0 || !nemesis.allServe()) return undefined;
  if (victim.staysLearner) return undefined;
  const { how = random.pick(OUTAGE_NAMES) } = fault;
  const others = [...new Set([leader, ...nemesis.voterHosts()])].filter((host) => host !== victim);
  const chosen = OUTAGES[how]?.({ nemesis, victim, others, isLeader: victim === leader });
  if (chosen === undefined) throw new Error(`unknown outage ${how}`);
  const title = `${how} of the ${victim === leader ? 'leader' : 'follower'} ${victim.name}`;
  nemesis.probing = new Probes(nemesis.parts, title, chosen).run(OUTAGE_MS);
  // The first probes are then in flight.
  scheduler.after(random.fraction() * 6, () => chosen.start());
  nemesis.during(OUTAGE_MS + RECOVERY_MS, () => {});
  return title;
};
