// npm run test:elections: counts the elections of this version and of the last release, which run
// side by side, for CHAOS_SECONDS under each condition. Exits with status 1 if this version has
// more.
import { Client } from '../../../node/src/foundation/client/index.ts';
import { BINARY } from '../../support/binary.ts';
import { startCluster } from '../../support/cluster.ts';
import { findLeader, statusOf } from '../leadership.ts';
import { lastRelease } from '../../support/other-servers.ts';
import { CONDITIONS, PeerProxy } from './conditions.ts';

const DURATION_MS = Number(process.env['CHAOS_SECONDS'] ?? 60) * 1000;
const WRITE_INTERVAL_MS = 200;

async function countElections(binary: string): Promise<number[]> {
  const place = () => ({ launch: () => ({ binary }) });
  const cluster = await startCluster({ members: 3, tls: true, place, startTimeoutMs: 180_000 });
  using client = new Client({ endpoints: cluster.endpoints, tls: cluster.clientTls! });
  const writer = setInterval(() => void client.put('key', 'x').catch(() => {}), WRITE_INTERVAL_MS);
  const term = async () => (await statusOf(await findLeader(cluster, 60_000), cluster)).raftTerm;
  try {
    const proxy = new PeerProxy();
    for (const member of cluster.members) await proxy.enclose(member);
    await cluster.untilHealthy(180_000);
    const counts: number[] = [];
    for (const round of Object.values(CONDITIONS)) {
      const before = await term();
      const endMs = performance.now() + DURATION_MS;
      while (performance.now() < endMs) await round(cluster, proxy);
      await cluster.untilHealthy();
      counts.push((await term()) - before);
    }
    return counts;
  } finally {
    clearInterval(writer);
    await cluster.stop();
  }
}

const release = await lastRelease();
if (release === undefined)
  throw new Error('cannot install the last release; see test/compat/README.md');
const [ours, theirs] = await Promise.all([countElections(BINARY), countElections(release)]);
for (const [at, name] of Object.keys(CONDITIONS).entries()) {
  console.log(`${name}: ${ours[at]} elections, and ${theirs[at]} with the last release`);
  if (ours[at]! > theirs[at]!) process.exitCode = 1;
}
