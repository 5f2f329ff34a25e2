import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { parseLine } from '../terminal/flags.ts';
import { jobCommands } from './job-commands.ts';
import { Kubectl } from './kubectl.ts';
import { terminal } from './screen.ts';

// The log follower starts kubectl itself, and must not find a real one.
beforeEach(() => void vi.stubEnv('PATH', '/nonexistent'));
afterEach(() => {
  vi.unstubAllEnvs();
  vi.restoreAllMocks();
});

const LOGIN = 'root:pä$(s):word';
const IMPORT = ['http://old-etcd:2379', `--user=${LOGIN}`];

/** A namespace whose Jobs end at once. `denied` is a call that the user's Role does not allow. */
function namespaceWith({ ending = 'Complete', denied = '' } = {}) {
  const calls: string[] = [];
  const created: Record<string, { metadata: { name: string } }> = {};
  const container = { env: [{ name: 'ETCDCTL_USER', value: 'other' }] };
  const objects: Record<string, object> = {
    cronjob: {
      metadata: { uid: 'cron-uid' },
      spec: { jobTemplate: { spec: { template: { spec: { containers: [container] } } } } },
    },
    pods: { items: [{ metadata: { name: 'pod' }, status: { phase: 'Running' } }] },
    job: { metadata: {}, status: { conditions: [{ type: ending, status: 'True' }] } },
  };
  const kubectl = new Kubectl('', 'shop');
  kubectl.try = async ([verb, kind = ''], input) => {
    const object = input && JSON.parse(input);
    const call = `${verb} ${object ? object.kind.toLowerCase() : kind}`;
    if (call !== 'get pods' && verb !== 'logs') calls.push(call);
    if (call === denied) return { code: 1, stdout: '', stderr: 'Error from server (Forbidden)' };
    if (object) created[object.kind] = object;
    const stdout = object ? 'job-uid' : verb === 'get' ? JSON.stringify(objects[kind]) : '';
    return { code: 0, stdout, stderr: '' };
  };
  const target = { name: 'db', kubectl, commandLine: String };
  const commands = jobCommands(async () => target, { ...terminal, line() {} });
  const run = async (name: string, argv: string[]) => {
    const command = commands.find((one) => one.name === name)!;
    const { words, flags } = parseLine(argv, command.flags ?? []);
    await command.run(words, flags);
  };
  return { calls, created, run };
}

test('a Job is deleted with its CronJob, and so with the release', async () => {
  const { created, run } = namespaceWith();
  await run('backup import', IMPORT);
  expect(created['Job']).toHaveProperty('metadata.ownerReferences', [
    { apiVersion: 'batch/v1', kind: 'CronJob', name: 'db-backup', uid: 'cron-uid' },
  ]);
  expect(created['Job']).not.toHaveProperty('spec.template.owner');
});

test('the password of an import is only in a Secret that the Job owns', async () => {
  const { created, run } = namespaceWith();
  await run('backup import', IMPORT);
  const { name } = created['Job']!.metadata;
  expect(JSON.stringify(created['Job'])).not.toMatch(/:word|--user|other/);
  expect(created['Job']).toHaveProperty(
    'spec.template.spec.containers.0.env',
    expect.arrayContaining([
      { name: 'ETCDCTL_USER', valueFrom: { secretKeyRef: { name, key: 'ETCDCTL_USER' } } },
    ]),
  );
  expect(created['Secret']).toMatchObject({
    metadata: {
      name,
      ownerReferences: [{ apiVersion: 'batch/v1', kind: 'Job', name, uid: 'job-uid' }],
    },
    data: { ETCDCTL_USER: Buffer.from(LOGIN).toString('base64') },
  });
});

test.each(['Complete', 'Failed'])('the Secret is deleted once the Job is %s', async (ending) => {
  const { calls, run } = namespaceWith({ ending });
  await run('backup import', IMPORT).catch(() => {});
  expect(calls.slice(2)).toEqual(['create job', 'create secret', 'get job', 'delete secret']);
});

test('the Job is deleted, and the permission named, if the Secret cannot be created', async () => {
  const { calls, run } = namespaceWith({ denied: 'create secret' });
  await expect(run('backup import', IMPORT)).rejects.toThrow(
    /Forbidden.*permission to create and delete Secrets in namespace shop/,
  );
  expect(calls.at(-1)).toBe('delete job');
});

test('a Secret that cannot be deleted is reported, and the import succeeds', async () => {
  const stderr = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  await namespaceWith({ denied: 'delete secret' }).run('backup import', IMPORT);
  expect(stderr.mock.calls.join('')).toMatch(/kubectl -n shop delete secret db-import-/);
});

test.each([[[]], [['--user=root']]])('an import with %j needs no Secret', async (flags) => {
  const { calls, run } = namespaceWith();
  await run('backup import', ['http://old-etcd:2379', ...flags]);
  expect(calls.join()).not.toContain('secret');
});

test.each([
  ['backup import', 'http://a:2379,https://root:hunter2@b:2379'],
  ['backup import', 'root:hunter2@b:2379'],
  ['restore', '--from=s3://key:hunter2/x@bucket/path'],
  ['restore', '--from=s3://bucket?endpoint=https://key:hunter2@host'],
  ['restore', '--from=azure://account/container?sv=1&sig=hunter2'],
])('%s %s is rejected before a Job is created', async (command, argument) => {
  const { calls, run } = namespaceWith();
  await expect(run(command, [argument])).rejects.toThrow(/^(?!.*hunter2).*contains credentials/);
  expect(calls).toEqual([]);
});
