// The metrics of automatic defragmentation.
import { Counter, type Registry } from 'prom-client';

export type SpaceCounters = Readonly<Record<'defragmentations' | 'recoveries', Counter>>;

export function spaceCounters(registry: Registry): SpaceCounters {
  const registers = [registry];
  return {
    defragmentations: new Counter({
      name: 'binnacle_auto_defragmentations_total',
      help: 'Number of automatic defragmentations that this member started as leader.',
      registers,
    }),
    recoveries: new Counter({
      name: 'binnacle_space_recoveries_total',
      help: 'Number of NOSPACE alarms that this member resolved automatically as leader.',
      registers,
    }),
  };
}
