import { setImmediate } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { stateFinding } from '../status/finding.ts';
import { memberNotes } from '../status/member-notes.ts';
import { endpointOf, seen } from '../status/testing.ts';
import { makeBackupOf, showStatusOf } from './cluster-operations.ts';
import { runDoctor } from './doctor.ts';
import { Kubectl } from './kubectl.ts';
import { terminal } from './screen.ts';

/** Three Ready pods, of which `responding` appear in the output of `binnacle doctor`. */
function kubectlWith(
  replicas: number,
  responding: readonly number[],
  more: object[] = [],
): Kubectl {
  const status = { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] };
  const items = [1, 2, 3].map((i) => ({ metadata: { name: `m${i}` }, spec: {}, status }));
  const outputOf = (args: readonly string[]): object | undefined => {
    if (args.includes('doctor'))
      return [...more, ...memberNotes(seen({ endpoints: responding.map((i) => endpointOf(i)) }))];
    if (args.includes('-l')) return { items: args[1] === 'pods' ? items : [] };
    if (args[1] === 'statefulset')
      return { metadata: {}, spec: { replicas, template: { spec: { containers: [] } } } };
    return args.includes('--ignore-not-found') || args.includes('name') ? undefined : { items: [] };
  };
  const kubectl = new Kubectl('', 'shop');
  kubectl.try = (args) =>
    Promise.resolve({ code: 0, stdout: JSON.stringify(outputOf(args)) ?? '', stderr: '' });
  return kubectl;
}

test.each([
  [0, 'all members respond', 3, [1, 2, 3], /m3 .*follower/],
  [1, 'the member in a Ready pod does not respond', 3, [1, 2], /m3 .*unreachable/],
  [1, 'pods are missing', 5, [1, 2, 3], /To diagnose the problem/],
])('status exits with status %i if %s', async (code, _, replicas, responding, text) => {
  const lines: string[] = [];
  const target = { name: 'db', kubectl: kubectlWith(replicas, responding), commandLine: String };
  const screen = { ...terminal, color: false, line: (line = '') => void lines.push(line) };
  expect(await showStatusOf(target, screen)).toBe(code);
  expect(lines.join('\n')).toMatch(text);
});

test('status shows why a member that has lost state waits, and how to continue', async () => {
  const lines: string[] = [];
  const kubectl = kubectlWith(3, [1], [stateFinding('m2', 'stale-disk', 'waiting for m3')]);
  const screen = { ...terminal, color: false, line: (line = '') => void lines.push(line) };
  await showStatusOf({ name: 'db', kubectl, commandLine: String }, screen);
  expect(lines.join('\n')).toMatch(/! m2 .*waiting for m3.*\n +→ .*binnacle recover/);
});

test('status shows the pods as they are after the members have responded', async () => {
  const kubectl = kubectlWith(3, [1, 2, 3]);
  const before = kubectl.try.bind(kubectl);
  let hasResponded = false;
  kubectl.try = async (args) => {
    const result = await before(args);
    if (args.includes('doctor')) hasResponded = await setImmediate(true);
    if (!hasResponded) return result;
    return { ...result, stdout: result.stdout.replace('"True"', '"False"') };
  };
  const lines: string[] = [];
  const screen = { ...terminal, color: false, line: (line = '') => void lines.push(line) };
  await showStatusOf({ name: 'db', kubectl, commandLine: String }, screen);
  expect(lines[0]).toContain('2 of 3 members ready');
});

test('doctor prints a problem once if the member has found it too', async () => {
  const message = 'Insufficient cpu';
  const conditions = [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message }];
  const items = [{ kind: 'Pod', metadata: { name: 'm3' }, status: { conditions } }];
  const kubectl = kubectlWith(3, [1, 2], [{ what: `pod/m3: Unschedulable: ${message}` }]);
  const others = kubectl.try.bind(kubectl);
  kubectl.try = (args) =>
    args[1]?.startsWith('pods,')
      ? Promise.resolve({ code: 0, stdout: JSON.stringify({ items }), stderr: '' })
      : others(args);
  const lines: string[] = [];
  const screen = { ...terminal, line: (line = '') => void lines.push(line) };
  await runDoctor({ name: 'db', kubectl, commandLine: String }, ['-w', 'json'], screen);
  expect(lines.join('\n').match(/Unschedulable/g)).toHaveLength(1);
});

test('--secondary uses the pod of its own CronJob, and never that of the first', async () => {
  const target = { name: 'db', kubectl: kubectlWith(3, []), commandLine: String };
  const screen = { ...terminal, line: () => {} };
  await expect(makeBackupOf(target, screen, ['--secondary'])).rejects.toThrow(
    /CronJob db-secondary not found .* backup.secondary.destination/,
  );
});
