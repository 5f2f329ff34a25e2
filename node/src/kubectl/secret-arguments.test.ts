import { expect, test, vi } from 'vitest';
import { Kubectl } from './kubectl.ts';
import { withoutSecrets } from './secret-arguments.ts';

function stub(code = 0) {
  const kubectl = new Kubectl('', 'db');
  const calls = vi.spyOn(kubectl, 'try').mockResolvedValue({ code, stdout: '', stderr: 'no' });
  return { calls, pass: (line: string) => withoutSecrets(kubectl, 'a-0', line.split(' ')) };
}

test.for([
  'ctl --user root:s3cret get a',
  'ctl get a --user=root:s3cret=',
  'ctl --user root --password s3cret get a',
  'top --user root --password=s3cret',
  'doctor --auth-jwt-token s3cret',
  'recover --user root:s3cret',
  'ctl user add ann:s3cret',
  'ctl us --hex a -- ann:s3cret',
  'ctl user add ann --new-user-password s3cret',
  'ctl make-mirror --dest-user ann:s3cret other:2379',
  'ctl make-mirror --dest-user ann --dest-password=s3cret other:2379',
  'ctl --endpoints=https://ann:s3cret@other:2379 get a',
])('the secret of `%s` is only on standard input', async (line) => {
  const { calls, pass } = stub();
  const [, , ...visible] = await pass(line);
  const [args, input = ''] = calls.mock.calls[0]!;
  expect([...args, ...visible].join(' ')).not.toContain('s3cret');
  const secrets = JSON.parse(input) as string[];
  expect(visible.map((word) => (word === '(hidden)' ? secrets.shift() : word)).join(' ')).toBe(
    line,
  );
});

test.for(['ctl put a:b c', 'ctl --user root get a', 'ctl user add --no-password ann'])(
  '`%s` is passed as it is',
  async (line) => {
    const { calls, pass } = stub();
    expect((await pass(line)).join(' ')).toBe(line);
    expect(calls).not.toHaveBeenCalled();
  },
);

test('a pod that does not accept the secret gets no command', async () => {
  await expect(stub(1).pass('ctl --password s3cret')).rejects.toThrow('must run Binnacle 0.11.0');
});
