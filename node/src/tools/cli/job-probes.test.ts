import { expect, test } from 'vitest';
import { freePorts } from '../../foundation/platform/testing/ports.ts';
import { serveJobProbes } from './job-probes.ts';

test('the probes succeed, also after a second command has found the port in use', async () => {
  const [port = 0] = await freePorts(1);
  serveJobProbes(port);
  serveJobProbes(port);
  const status = async (path: string) => (await fetch(`http://127.0.0.1:${port}${path}`)).status;
  await expect.poll(() => status('/probe/live')).toBe(200);
  expect([await status('/probe/ready'), await status('/metrics')]).toEqual([200, 404]);
});
