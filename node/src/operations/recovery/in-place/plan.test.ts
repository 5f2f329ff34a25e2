import { afterEach, expect, test, vi } from 'vitest';
import { manifestAt } from '../../backup/testing/manifests.ts';
import { ClusterClient } from '../../../foundation/client/cluster.ts';
import { Client } from '../../../foundation/client/index.ts';
import { MaintenanceClient } from '../../../foundation/client/maintenance.ts';
import { StatusResponse } from '../../../foundation/wire/gen/rpc.ts';
import { PeerPort, RefusedError, type Survey } from '../peer-port.ts';
import { planRestore } from './plan.ts';

const MEMBERS = [1n, 2n].map((id) => ({
  id,
  name: `m${id}`,
  isLearner: false,
  peerUrls: [`http://127.0.0.1:${id}`],
  clientUrls: [`http://127.0.0.1:${id}`],
}));

const headerOf = (memberId: bigint) => ({ clusterId: 0xaan, memberId, revision: 10, raftTerm: 1 });

afterEach(() => vi.restoreAllMocks());

test('an etcd member is rejected, even if members may be absent', async () => {
  let serving = [1n];
  vi.spyOn(Client.prototype, 'count').mockResolvedValue(1);
  vi.spyOn(ClusterClient.prototype, 'list').mockResolvedValue({
    header: headerOf(1n),
    members: MEMBERS,
  });
  vi.spyOn(MaintenanceClient.prototype, 'status').mockImplementation(async (url) => {
    const memberId = BigInt(new URL(String(url)).port);
    if (!serving.includes(memberId)) throw new Error('connection refused');
    return { ...StatusResponse.create({ raftAppliedIndex: 5 }), header: headerOf(memberId) };
  });
  vi.spyOn(PeerPort.prototype, 'survey').mockImplementation(async function (this: PeerPort) {
    if (this.url === 'http://127.0.0.1:2') throw new RefusedError('not found', 404);
    return { clusterId: 'aa', revision: 10, generation: 1 } as Survey;
  });
  const plan = () =>
    planRestore(
      { kind: 'endpoints', name: 'shop', endpoints: ['http://127.0.0.1:1'], tls: undefined },
      manifestAt('2026-11-21T00:00:00Z'),
      { bump: 0, generationFloor: 0, allowAbsent: true },
    );
  // A member that is starting serves neither clients nor the survey.
  expect((await plan()).absent).toEqual([{ name: 'm2', reason: 'not found' }]);
  serving = [1n, 2n];
  await expect(plan()).rejects.toThrow('m2 runs etcd');
});
