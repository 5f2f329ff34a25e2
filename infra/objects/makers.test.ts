import { expect, test } from 'vitest';
import { configurations } from '../chart/testing/matrix.ts';
import { clusterSchema, type ClusterConfig } from '../config.ts';
import { IMAGE_CHECK, makersOf, type Maker } from './index.ts';

// Otherwise, Pulumi would ignore an output in that section.
test('every maker declares the sections that it reads', () => {
  const undeclared = new Set<string>();
  for (const [, input] of configurations()) {
    const whole = clusterSchema.parse(input);
    const makers: Maker[] = [IMAGE_CHECK, ...Object.values(makersOf(whole)).flat()];
    for (const { make, reads } of makers) {
      const read = new Set<keyof ClusterConfig>();
      const config = new Proxy(whole, {
        get: (_, section: keyof ClusterConfig) => read.add(section) && whole[section],
      });
      const [first] = make({ config, namespace: 'shop', managedBy: 'Pulumi' });
      for (const section of read)
        if (!reads.includes(section))
          undeclared.add(`${first?.kind} ${first?.metadata.name}: ${section}`);
    }
  }
  expect([...undeclared]).toEqual([]);
});
