import { expect, onTestFinished, test } from 'vitest';
import { NEW_STANDBY } from '../standby-state/index.ts';
import type { PromotionMark } from '../../foundation/base/index.ts';
import { announce } from '../backup/archive/promotions.ts';
import { MemoryDestination } from '../backup/testing/memory-destination.ts';
import { placeholderRecord } from '../kubernetes/index.ts';
import { realWorld } from '../../foundation/platform/index.ts';
import { answerInquiries, inquire } from './inquiry.ts';

const PROMOTION: PromotionMark = {
  id: '0123456789abcdef',
  epoch: 1,
  kind: 'planned',
  cluster: 'west',
  clusterId: 'b',
  source: 'east',
  sourceId: 'a',
  formerMembers: [],
};

test('each member gets a response that the archiver has read after its request', async () => {
  const record = { ...placeholderRecord(undefined, 'db-0', new Date()), standby: NEW_STANDBY };
  const site: Parameters<typeof inquire>[0] = {
    world: realWorld(),
    read: async () => record.standby,
    update: async (change) => (record.standby = change(record.standby)!),
  };
  const records: Parameters<typeof answerInquiries>[0] = {
    read: async () => record,
    update: async (change) => void Object.assign(record, change(record)),
  };
  const destination = new MemoryDestination();
  const stopped = new AbortController();
  onTestFinished(() => stopped.abort());
  void answerInquiries(records, destination, stopped.signal);

  await announce(destination, PROMOTION);
  expect(await Promise.all([inquire(site), inquire(site)])).toEqual([[PROMOTION], [PROMOTION]]);
  await destination.put('promotion-000002-0123456789abcdef.json', Buffer.from('{}'));
  await expect(inquire(site)).rejects.toThrow('not a valid record');
});
