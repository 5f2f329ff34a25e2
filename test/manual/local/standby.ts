// Two clusters in two directories: a planned move, and a forced promotion.
import assert from 'node:assert/strict';
import { freePortRange } from '../../../node/src/foundation/platform/testing/ports.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { WAIT_MS, type Scenario } from '../reader.ts';

export const standby: Scenario = {
  title: 'try a standby',
  blocks: {
    standby: [
      'start-two-clusters',
      'start-two-clusters/2',
      'move-to-the-standby',
      'lose-the-primary',
      'lose-the-primary/2',
    ],
  },
  async run(reader) {
    const port = await freePortRange(60);
    const ports = (first: number) => `local: { clientPort: ${first}, peerPort: ${first + 1} }`;
    reader.values['name: east'] = `name: east\n${ports(port)}`;
    reader.values[ports(3379)] = ports(port + 30);
    for (const name of ['east', 'west'])
      reader.defer(async () => void (await reader.type(`(cd ${name} && binnacle stop) || true`)));
    const untilAllFollow = (name: string, source: string) =>
      eventually(
        `${name} to follow`,
        async () => {
          const status = await reader.type(`(cd ${name} && binnacle status)`);
          return status.split(`following ${source}, revision 2,`).length === 4;
        },
        WAIT_MS,
      );

    await reader.follow('start-two-clusters');
    await untilAllFollow('west', 'east');
    assert.match(await reader.follow('start-two-clusters/2'), /m1: standby: following east/);
    assert.match(await reader.follow('move-to-the-standby'), /greeting\nhello/);
    await untilAllFollow('east', 'west');
    assert.match(await reader.follow('lose-the-primary'), /greeting\nhello[^]*complete up to/);
    await reader.type('(cd west && binnacle up --detach)');
    const follows = async () =>
      /following east/.test(await reader.type('(cd west && binnacle status)'));
    await eventually('west to follow', follows, WAIT_MS);
    await reader.follow('lose-the-primary/2');
  },
};
