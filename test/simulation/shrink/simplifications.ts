// Ways to simplify a scenario; the shrinker checks whether it still fails. The recovery period is
// never shortened, because any scenario would then fail.
import type { RunReport } from '../report.ts';
import { FAULT_KINDS, type ClientCounts, type PlannedFault, type Scenario } from '../scenario.ts';

/**
 * Returns a simpler scenario, or the same one if this does not apply. `report` is from its failing
 * run.
 */
export type Simplification = (scenario: Scenario, report: RunReport) => Scenario;

/** Events after the violation cannot have caused it. */
const endAtViolation: Simplification = (scenario, report) => {
  const atMs = Math.ceil(report.violations[0]?.atMs ?? 0);
  return atMs > 0 && atMs < scenario.faultMs ? endAt(scenario, atMs) : scenario;
};

const endAtLastFault: Simplification = (scenario) => {
  const ends = scenario.faults.map((fault) => fault.atMs + (fault.durationMs ?? 0));
  const endMs = Math.ceil(Math.max(0, ...ends) + 1);
  return endMs < scenario.faultMs ? { ...scenario, faultMs: endMs } : scenario;
};

const MIN_FAULT_MS = 1000;

function endAt(scenario: Scenario, faultMs: number): Scenario {
  return { ...scenario, faultMs, faults: scenario.faults.filter(({ atMs }) => atMs < faultMs) };
}

const halveFaultTime: Simplification = (scenario) =>
  scenario.faultMs > MIN_FAULT_MS ? endAt(scenario, Math.ceil(scenario.faultMs / 2)) : scenario;

/** Compresses the timeline. */
const hurry: Simplification = (scenario) =>
  scenario.faultMs <= MIN_FAULT_MS
    ? scenario
    : {
        ...scenario,
        faultMs: Math.ceil(scenario.faultMs / 2),
        faults: scenario.faults.map((fault) => ({ ...fault, atMs: Math.floor(fault.atMs / 2) })),
      };

const withFaults = (scenario: Scenario, keeps: (fault: PlannedFault) => boolean): Scenario => ({
  ...scenario,
  faults: scenario.faults.filter(keeps),
});

const withoutFaultKinds: readonly Simplification[] = FAULT_KINDS.map(
  (kind) => (scenario) => withFaults(scenario, (fault) => fault.kind !== kind),
);

const crashOnce: Simplification = (scenario) => ({
  ...scenario,
  faults: scenario.faults.map(({ again: _, ...fault }) => fault),
});

type ClientKind = Exclude<keyof ClientCounts, 'pauseMs' | 'keys'>;
// A Record forces this list to include every member of the type.
const CLIENT_KINDS = Object.keys({
  maintenance: 0,
  compact: 0,
  lock: 0,
  lease: 0,
  watch: 0,
  serial: 0,
  txn: 0,
  kv: 0,
} satisfies Record<ClientKind, number>) as ClientKind[];

const withClients = (scenario: Scenario, change: Partial<ClientCounts>): Scenario => ({
  ...scenario,
  clients: { ...scenario.clients, ...change },
});

const withoutClientKinds: readonly Simplification[] = CLIENT_KINDS.map(
  (kind) => (scenario) => withClients(scenario, { [kind]: 0 }),
);

const fewerClients: readonly Simplification[] = CLIENT_KINDS.flatMap((kind) => [
  (scenario) => withClients(scenario, { [kind]: Math.min(1, scenario.clients[kind]) }),
  (scenario) => withClients(scenario, { [kind]: Math.ceil(scenario.clients[kind] / 2) }),
]);

const fewerKeys: readonly Simplification[] = [1, 2, 4].map(
  (keys) => (scenario) => withClients(scenario, { keys: Math.min(keys, scenario.clients.keys) }),
);

/** Turns off the background fault rates, first together and then individually. */
const quieter: readonly Simplification[] = [
  (scenario) => quietNetwork(quietDisk({ ...scenario, clockDriftPpm: 0, flags: [], versions: [] })),
  (scenario) => quietNetwork(scenario),
  (scenario) => ({ ...scenario, network: { ...scenario.network, lossOneIn: 0 } }),
  (scenario) => ({ ...scenario, network: { ...scenario.network, duplicateOneIn: 0 } }),
  (scenario) => ({ ...scenario, network: { ...scenario.network, reorderOneIn: 0 } }),
  (scenario) => ({ ...scenario, network: { ...scenario.network, jitterMs: 0 } }),
  (scenario) => quietDisk(scenario),
  ({ limits: _, ...scenario }) => scenario,
  (scenario) => ({ ...scenario, clockDriftPpm: 0 }),
  (scenario) => ({ ...scenario, versions: [] }),
  (scenario) => ({ ...scenario, flags: [] }),
];

function quietNetwork(scenario: Scenario): Scenario {
  const rates = { jitterMs: 0, lossOneIn: 0, duplicateOneIn: 0, reorderOneIn: 0 };
  return { ...scenario, network: { ...scenario.network, ...rates } };
}

function quietDisk(scenario: Scenario): Scenario {
  return { ...scenario, disk: { ...scenario.disk, slowOneIn: 0, slowMs: 0 } };
}

const fewerMembers: readonly Simplification[] = [
  (scenario) => withMachines(scenario, scenario.members, 0),
  (scenario) => withMachines(scenario, Math.min(3, scenario.members), scenario.spareHosts),
  (scenario) => withMachines(scenario, 1, scenario.spareHosts),
];

function withMachines(scenario: Scenario, members: number, spareHosts: number): Scenario {
  const hosts = members + spareHosts;
  const exists = ({ target }: PlannedFault): boolean =>
    typeof target !== 'number' || target < hosts;
  return {
    ...withFaults(scenario, exists),
    members,
    spareHosts,
    flags: scenario.flags.slice(0, hosts),
    versions: scenario.versions.slice(0, hosts),
  };
}

/** Removes one flag from all members. */
function withoutFlag(name: string): Simplification {
  return (scenario) => ({
    ...scenario,
    flags: scenario.flags.map(({ [name]: _, ...others }) => others),
  });
}

/** Coarse simplifications, tried before individual faults so that later runs are fast. */
export const COARSE: readonly Simplification[] = [
  endAtViolation,
  ...quieter.slice(0, 1),
  ...withoutFaultKinds,
  ...withoutClientKinds,
];

/** Fine simplifications, tried after individual faults. */
export function fine({ flags }: Scenario): readonly Simplification[] {
  const flagNames = [...new Set(flags.flatMap((each) => Object.keys(each)))];
  return [
    ...fewerMembers,
    endAtLastFault,
    halveFaultTime,
    hurry,
    ...fewerClients,
    ...fewerKeys,
    ...quieter.slice(1),
    ...flagNames.map(withoutFlag),
    crashOnce,
  ];
}
