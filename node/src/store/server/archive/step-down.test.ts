import { expect, test, vi } from 'vitest';
import { realRandom } from '../../../foundation/platform/index.ts';
import { versionFromJson } from '../migration/member-version.ts';
import { stepDownFor } from './step-down.ts';

const CURRENT = '{"etcdserver":"3.7.3","canStepDown":true}';

test.each([
  ['is of this version', CURRENT, 1],
  ['runs etcd', '{"etcdserver":"3.7.3"}', 0],
  ['is unreachable', undefined, 0],
])('a step-down while a member %s', async (_, response, proposals) => {
  const members = ['m1', 'm2', 'm3'].map((name, i) => ({ id: BigInt(i), name, peerUrls: [name] }));
  const propose = vi.fn();
  const parts = {
    localId: 0n,
    membership: { list: () => members },
    state: { stepDown: { current: undefined } },
  };
  const member = { ...parts, world: { random: realRandom }, propose };
  const version = async ([url]: readonly string[]) => {
    const body = url === 'm3' ? response : CURRENT;
    return body === undefined ? undefined : versionFromJson(body);
  };
  const outcome = await stepDownFor(member, { version }, { name: 'west', id: '1' }).then(
    () => 'done',
    String,
  );
  expect(outcome).toMatch(proposals === 1 ? 'done' : ': m3. Start, upgrade or remove them');
  expect(propose).toHaveBeenCalledTimes(proposals);
});
