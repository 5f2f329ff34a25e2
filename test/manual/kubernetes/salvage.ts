// Each member has lost another key, and no node can mount all volumes.
import assert from 'node:assert/strict';
import { backupNameIn } from '../reader.ts';
import type { OnKubernetes } from './site.ts';

const KEYS = ['/a', '/m', '/z'];
const valueOf = (key: string): string => `value of ${key};`.repeat(800);

/** Runs in a member's pod, which has Node.js but no shell. */
const DAMAGE = `
  const file = fs.openSync('/var/lib/binnacle/data/member/snap/db', 'r+');
  const at = fs.readFileSync(file).indexOf(process.argv[1]);
  assert(at > 0);
  fs.writeSync(file, 'DAMAGED', at);`;

export const salvage: OnKubernetes = {
  title: 'salvage three damaged volumes',
  blocks: { 'disaster-recovery': ['salvage-on-kubernetes', 'salvage-on-kubernetes/2'] },
  async run(reader, db) {
    // The data check would repair each member before the next is damaged.
    await db.install({ backup: { enabled: true }, storage: { dataCheck: false } });
    for (const key of KEYS) {
      const fillers = [1, 2, 3, 4, 5].map((i) => `put filler${key}${i} ${'x'.repeat(5_000)}\n`);
      const txn = `\nput ${key} "${valueOf(key)}"\n${fillers.join('')}\n\n`;
      const { stdout, stderr } = await db.namespace.try(
        ['exec', '-i', 'binnacle-0', '--', 'binnacle', 'ctl', 'txn'],
        txn,
      );
      assert.match(stdout, /SUCCESS/, stderr);
    }
    await db.exec('ctl', 'defrag', '--cluster');
    for (const [i, key] of KEYS.entries())
      await db.namespace.run(
        'exec',
        `binnacle-${i}`,
        '--',
        'node',
        '-e',
        DAMAGE,
        `value of ${key}`,
      );

    await assert.rejects(
      reader.type('kubectl binnacle salvage binnacle-7'),
      /binnacle-7 has no volume/,
    );
    assert.match(
      await reader.type('kubectl binnacle salvage --plan'),
      /binnacle-0, binnacle-1, binnacle-2/,
    );
    assert.equal(await db.namespace.field('statefulset/binnacle', '.spec.replicas'), '3');

    const output = await reader.follow('salvage-on-kubernetes');
    assert.match(output, /Nothing is lost/);
    // On a cluster that is already stopped, and from one volume.
    const alone = await reader.type('kubectl binnacle salvage binnacle-1 --directory alone');
    assert.match(alone, /lost: \/m /);

    reader.env['NAME'] = backupNameIn(output);
    await db.step('restore', { disruption: 'outage' }, async () => {
      await reader.follow('salvage-on-kubernetes/2');
      db.expectRestored({ from: 0, to: 0 });
    });
    for (const key of KEYS)
      assert.equal(await db.exec('ctl', 'get', key, '--print-value-only'), valueOf(key));
  },
};
