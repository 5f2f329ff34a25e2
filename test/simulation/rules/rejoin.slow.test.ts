// Whole members, of which one rejoins with an emptied disk and restarts before it has caught up.
import { expect, test } from 'vitest';
import { present, utf8FromText } from '../../../node/src/foundation/base/index.ts';
import { PutRequest } from '../../../node/src/foundation/wire/gen/rpc.ts';
import { DATA_DIR } from '../cluster/host.ts';
import { memberOn, Story } from '../testing/story.ts';

const KEY = utf8FromText('acknowledged');
const JOINED = `${DATA_DIR}/member/joined`;

test.each(['process', 'power'] as const)(
  'an emptied member helps to elect no leader that lacks a write, after a %s failure',
  async (how) => {
    const story = new Story({ members: 3 });
    const { hosts, network } = story.cluster;
    for (const host of hosts) host.changedFlags = { 'vouch-timeout': '0s' };
    await story.start(hosts);
    const holder = story.leader;
    const [emptied, lagging] = hosts.filter((host) => host !== holder);
    if (emptied === undefined || lagging === undefined) throw new Error('too few hosts');
    for (const { name } of [holder, emptied]) network.cut(name, lagging.name);
    await story.result(memberOn(holder).propose({ put: PutRequest.create({ key: KEY }) }));

    emptied.kill('process');
    emptied.disk.wipe();
    emptied.entry = { ...present(emptied.entry, 'it has started'), state: 'existing' };
    emptied.start();
    await story.until(() => emptied.process?.member?.staleDiskCheck.waiting?.peers.length === 1);
    holder.kill('power');
    await story.forMs(5_000);
    network.mendAll();
    await story.forMs(10_000);
    expect(memberOn(emptied).replica.status.term).toBeGreaterThan(0);

    emptied.kill(how);
    emptied.start();
    await story.forMs(30_000);
    expect(story.cluster.leader()?.name).toBeUndefined();

    await story.start(hosts);
    await story.forMs(5_000);
    for (const host of hosts) expect(memberOn(host).store.count(KEY, undefined)).toBe(1);
    expect(emptied.disk.has(JOINED)).toBe(false);
  },
);
