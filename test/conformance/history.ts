/** A fixed history of puts, deletes, transactions and compactions, applied through etcdctl. */
import type { EtcdctlCluster } from '../support/etcdctl-cluster.ts';

const rounds = 12;

/** Applies the history. After each round calls `observe` with its number. */
export async function applyHistory(
  cluster: EtcdctlCluster,
  observe: (round: number) => Promise<void>,
): Promise<void> {
  const random = numbers(20_260_101);
  for (let round = 0; round < rounds; round++) {
    for (let n = 0; n < 12; n++) await applyOne(cluster, random);
    if (round % 4 === 3) await compactBehind(cluster, random(20));
    await observe(round);
  }
}

/** The linear congruential generator from Numerical Recipes; returns integers in [0, limit). */
function numbers(seed: number): (limit: number) => number {
  let state = seed;
  return (limit) => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
    return Math.floor((state / 2 ** 32) * limit);
  };
}

async function applyOne(cluster: EtcdctlCluster, random: (limit: number) => number): Promise<void> {
  const key = (): string => `history/${random(30)}`;
  const value = (): string => String.fromCharCode(97 + random(26)).repeat(1 + random(400));
  switch (random(6)) {
    case 0:
      await cluster.ctl('del', key());
      return;
    case 1: {
      const first = random(30);
      await cluster.ctl('del', `history/${first}`, `history/${first}~`, '--range');
      return;
    }
    case 2: {
      // A transaction may not put the same key twice.
      const a = random(10);
      const b = 10 + random(10);
      const c = 20 + random(10);
      const compare = `version("history/${a}") > "0"`;
      const success = `put history/${b} ${value()}\ndel history/${c}`;
      const failure = `put history/${a} ${value()}\nput history/${c} ${value()}`;
      const script = `${compare}\n\n${success}\n\n${failure}\n\n`;
      const outcome = await cluster.etcdctl(['txn'], { input: script });
      if (outcome.code !== 0) throw new Error(`txn: ${outcome.stderr}`);
      return;
    }
    default:
      await cluster.ctl('put', key(), value());
  }
}

async function compactBehind(cluster: EtcdctlCluster, distance: number): Promise<void> {
  const revision = await currentRevision(cluster);
  await cluster.ctl('compaction', '--physical', String(revision - distance));
}

export async function currentRevision(cluster: EtcdctlCluster): Promise<number> {
  const response = JSON.parse(await cluster.ctl('get', 'history/', '-w', 'json')) as {
    header: { revision: number };
  };
  return response.header.revision;
}
