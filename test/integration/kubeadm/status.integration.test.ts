// Scripts depend on the JSON and exit codes of `status` and `doctor`, which render one observation.
import { expect, onTestFinished, test } from 'vitest';
import { startNodes } from './nodes.ts';

test('status and doctor describe a member alike, and fail when it is down', async () => {
  const { cluster, nodes } = await startNodes({ members: 1 });
  onTestFinished(() => cluster.stop());
  const node = nodes[0]!;
  const { name, clientUrl, peerUrl } = node.member;
  const jsonOf = async (command: string) => {
    const { code, stdout } = await node.run(command, '--json');
    return { code, json: JSON.parse(stdout) };
  };

  const status = await jsonOf('status');
  const { id, version } = status.json.members[0];
  const common = { name, id, role: 'leader', revision: 1, dbSize: expect.any(Number) };
  expect(id).toMatch(/^[\da-f]+$/);
  expect(status).toMatchObject({
    code: 0,
    json: { endpoints: [clientUrl], archive: 'off', findings: expect.any(Array) },
  });
  expect(status.json.members).toEqual([{ ...common, clientUrl, peerUrl, version, errors: [] }]);
  expect((await jsonOf('doctor')).json).toContainEqual({
    severity: 'note',
    what: expect.stringContaining(`${name} is reachable: leader`),
    advice: 'no action needed',
    member: {
      ...common,
      endpoint: clientUrl,
      version: expect.any(String),
      binnacleVersion: version,
    },
  });

  await node.lose();
  expect(await jsonOf('status')).toMatchObject({
    code: 1,
    json: { members: [], archive: 'unknown, because there is no leader' },
  });
  expect((await jsonOf('doctor')).code).toBe(1);
});
