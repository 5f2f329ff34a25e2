// backup.secondary with two real S3 servers, each of which rejects the other's credentials.
import { randomBytes } from 'node:crypto';
import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { startKitPod } from './kit-pod.ts';
import { BUCKET, startVersitygw, versitygw } from './versitygw.ts';

const NEAR = { AWS_ACCESS_KEY_ID: 'near', AWS_SECRET_ACCESS_KEY: 'near-secret' };
const FAR = { AWS_ACCESS_KEY_ID: 'far', AWS_SECRET_ACCESS_KEY: 'far-secret' };
const SECONDARY_RUN = ['backup', 'run', '--secondary'];

async function startBoth(stack: AsyncDisposableStack) {
  const pod = await startKitPod(stack);
  const start = async (credentials: typeof NEAR) => {
    const directory = join(pod.directory, credentials.AWS_ACCESS_KEY_ID);
    const server = stack.adopt(await startVersitygw(directory, { credentials }), (one) =>
      one.stop(),
    );
    const destination = {
      kind: 's3',
      bucket: BUCKET,
      prefix: 'shop/binnacle/',
      endpoint: `http://127.0.0.1:${server.port}`,
      region: 'us-east-1',
      forcePathStyle: true,
      serverSideEncryption: 'none',
      kmsKeyId: '',
    } as const;
    const manifests = () =>
      readdirSync(join(server.directory, 'shop/binnacle')).filter((name) => name.endsWith('.json'));
    return { stop: () => server.stop(), manifests, destination };
  };
  const succeed = async (args: readonly string[], credentials: object): Promise<string> => {
    const { code, stdout, stderr } = await pod.run(args, credentials);
    expect(code, stderr).toBe(0);
    return stdout;
  };
  const keyFile = join(pod.directory, 'key');
  writeFileSync(keyFile, randomBytes(32).toString('hex'));
  return { pod, near: await start(NEAR), far: await start(FAR), succeed, keyFile };
}

const options = { skip: versitygw === undefined, timeout: 600_000 };

test('each destination has its own credentials, retention, key and status', options, async () => {
  await using stack = new AsyncDisposableStack();
  const { pod, near, far, succeed, keyFile } = await startBoth(stack);
  const secondary = { destination: far.destination, encryptionKeyFile: keyFile };
  pod.configure({ destination: near.destination }, secondary);
  await Promise.all([succeed(['backup', 'run'], NEAR), succeed(SECONDARY_RUN, FAR)]);
  const first = pod.status('status.json');
  expect(first).toMatchObject({ lastError: '', verifiedBackups: 1 });
  expect(pod.status('secondary.json')).toMatchObject({ verifiedBackups: 1, maxAgeHours: 50 });

  expect((await pod.run(SECONDARY_RUN, NEAR)).code).not.toBe(0);
  expect(pod.status('secondary.json')?.lastError).not.toBe('');
  await succeed([...SECONDARY_RUN, '--keep=1', '--keep-days=0'], FAR);
  expect(pod.status('status.json')).toEqual(first);
  expect(near.manifests()).toEqual([`${first?.lastVerified?.name}.json`]);
  const second = pod.status('secondary.json');
  expect(far.manifests()).toEqual([`${second?.lastVerified?.name}.json`]);

  expect((await pod.run(['backup', 'run'], FAR)).code).not.toBe(0);
  expect(pod.status('status.json')?.lastError).not.toBe('');
  expect(pod.status('secondary.json')).toEqual(second);

  await near.stop();
  expect((await pod.run(['backup', 'list'], FAR)).code).not.toBe(0);
  // With --endpoints, the backups belong to a cluster without a namespace.
  const restore = ['restore', '--secondary', '--source-cluster=binnacle'];
  const into = (name: string) => [...restore, `--data-dir=${join(pod.directory, name)}`];
  expect(await succeed(into('restored'), FAR)).toContain(`Restored ${second?.lastVerified?.name}`);
  pod.configure({ destination: near.destination }, { destination: far.destination });
  expect((await pod.run(into('without-key'), FAR)).stderr).toMatch(/encrypted/);

  pod.configure({ destination: far.destination, encryptionKeyFile: keyFile });
  expect((await pod.run(SECONDARY_RUN, FAR)).stderr).toContain('no secondary destination');
  await succeed(['backup', 'run'], FAR);
  expect(pod.status('secondary.json')).toBeUndefined();
});

test('two endpoints of one server do not prune each other', options, async () => {
  await using stack = new AsyncDisposableStack();
  const { pod, far, succeed } = await startBoth(stack);
  const endpoint = far.destination.endpoint.replace('127.0.0.1', 'localhost');
  const first = { destination: { ...far.destination, endpoint }, retention: { count: 1, days: 1 } };
  const firstRun = ['backup', 'run', '--keep-days=0'];
  pod.configure(first, { destination: far.destination });
  for (const args of [SECONDARY_RUN, SECONDARY_RUN, firstRun]) await succeed(args, FAR);
  expect(far.manifests()).toHaveLength(3);
  expect(pod.status('status.json')?.lastWarning).toContain('the same place');

  pod.configure(first);
  await succeed(firstRun, FAR);
  expect(far.manifests()).toHaveLength(1);
  expect(pod.status('status.json')?.lastWarning).toBe('');
});
