import { expect, test } from 'vitest';
import { FakeCall } from './testing/fake-call.ts';
import { FakeMember } from './testing/fake-member.ts';
import { mayStillWatch } from './watch-access.ts';

test.each(['', 'root'])(
  'user %j may not watch while required authentication is off',
  async (user) => {
    const { access } = (await FakeMember.start()).api;
    const mayWatch = () =>
      mayStillWatch(access, new FakeCall(), user, { key: 'key', end: undefined });
    expect(mayWatch()).toBe(true);
    access.requiredBy = 'ETCD_ROOT_PASSWORD';
    expect(mayWatch()).toBe(false);
  },
);
