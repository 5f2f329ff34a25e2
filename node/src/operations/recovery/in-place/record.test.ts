// The restore request in the cluster state ConfigMap.
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { KubernetesApi, KubernetesError } from '../../kubernetes/index.ts';
import { FakeApi } from '../../kubernetes/testing/fake-api.ts';
import { RestoreRecord } from './record.ts';

const KIT = { name: 'shop', namespace: 'prod' };
const CONFIG_MAPS = '/api/v1/namespaces/prod/configmaps';
const RECORD = {
  version: 1,
  state: 'founded',
  clusterId: 'aa',
  generation: 1,
  token: 't',
  founder: 'shop-0',
  foundedAt: '2026-01-01',
  order: null,
  givenUp: [] as object[],
};
const RESTORED = { generation: 2, clusterId: 'bb' };

let fake: FakeApi;
let api: KubernetesApi;

beforeEach(async () => {
  fake = new FakeApi();
  api = KubernetesApi.fromOptions({ server: await fake.start() });
});
afterEach(async () => {
  api.close();
  await fake.stop();
});

const recordNow = (): Record<string, unknown> => {
  const data = fake.peek('configmaps', 'prod', 'shop-cluster')?.['data'] as Record<string, string>; // written by the tests
  return JSON.parse(data['record'] ?? '') as Record<string, unknown>;
};

test('a restore request is recorded and can be cancelled, and its generation is not reused', async () => {
  fake.put(CONFIG_MAPS, {
    metadata: { name: 'shop-cluster', namespace: 'prod' },
    data: { record: JSON.stringify(RECORD) },
  });
  const record = new RestoreRecord(api, KIT);
  expect(await record.generation()).toBe(1);
  const undo = await record.write(RESTORED, 'backup-1');
  expect(recordNow()).toMatchObject({
    ...RECORD,
    order: { ...RESTORED, kind: 'restore', backup: 'backup-1' },
  });
  await undo();
  expect(recordNow()).toEqual({ ...RECORD, givenUp: [RESTORED] });
  expect(await record.generation()).toBe(2);
  const again = record.write({ ...RESTORED, clusterId: 'cc' }, 'backup-1');
  await expect(again).rejects.toMatchObject({
    code: 'Refused',
    message: expect.stringContaining('was requested in the meantime'),
  });
});

describe('when the response to an update is lost', () => {
  const lost = new KubernetesError(0, 'Timeout', 'no answer in time', 'put configmaps');
  const retry = { limitMs: 1_000, pauseMs: 1 };
  /**
   * Loses the response to an update that is applied or not, and fails the next `failures` requests.
   */
  const loseResponse = (isMade: boolean, failures: number): void => {
    const replace = api.replace.bind(api);
    vi.spyOn(api, 'replace').mockImplementationOnce(async (of, object) => {
      if (isMade) await replace(of, object);
      const find = vi.spyOn(api, 'find');
      for (let i = 0; i < failures; i++) find.mockRejectedValueOnce(lost);
      throw lost;
    });
  };
  beforeEach(() => {
    fake.put(CONFIG_MAPS, {
      metadata: { name: 'shop-cluster', namespace: 'prod' },
      data: { record: JSON.stringify(RECORD) },
    });
  });

  test('it retries until it confirms that the update was applied', async () => {
    loseResponse(true, 3);
    const undo = await new RestoreRecord(api, KIT, retry).write(RESTORED, 'backup-1');
    expect(recordNow()).toMatchObject({ order: RESTORED });
    await undo();
    expect(recordNow()).toMatchObject({ order: null });
  });

  test('it retries until it confirms that the update was not applied', async () => {
    loseResponse(false, 3);
    const written = new RestoreRecord(api, KIT, retry).write(RESTORED, 'backup-1');
    await expect(written).rejects.toMatchObject({ code: 'Source' });
  });

  test('it reports an unknown outcome if it cannot confirm either', async () => {
    loseResponse(true, 3);
    const record = new RestoreRecord(api, KIT, { limitMs: 0, pauseMs: 1 });
    await expect(record.write(RESTORED, 'backup-1')).rejects.toMatchObject({
      code: 'Unclear',
      message: expect.stringContaining('it is unknown whether the restore request was recorded'),
    });
  });
});

test('without the ConfigMap nothing is written, and the error names it', async () => {
  const record = new RestoreRecord(api, KIT);
  expect(await record.generation()).toBe(0);
  await expect(record.write(RESTORED, 'b')).rejects.toThrow('ConfigMap shop-cluster');
});
