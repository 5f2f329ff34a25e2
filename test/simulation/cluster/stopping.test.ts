// A member that is stopped ends its watches when it stops applying, so that they move elsewhere.
import { expect, test } from 'vitest';
import * as rpc from '../../../node/src/foundation/wire/gen/rpc.ts';
import { call, KEY, started } from '../testing/direct-calls.ts';
import { memberOn } from '../testing/story.ts';

const STOPPED = 'etcdserver: server stopped';

test.each([
  ['the leader', 0],
  ['a follower', 1],
])('%s ends its watches at once, and accepts no new one', async (_, position) => {
  const { story, hosts, within } = await started(3);
  const host = hosts[position]!;
  const createRequest = rpc.WatchCreateRequest.create({ key: KEY });
  const watch = () => call(host, rpc.WatchService.watch, { createRequest }, { onResponse() {} });
  const open = watch();
  expect(await within(100, open)).toBe('waiting');
  await story.result(memberOn(host).stop());
  expect(await within(1, open)).toBe(STOPPED);
  expect(await within(1, watch())).toBe(STOPPED);
});
