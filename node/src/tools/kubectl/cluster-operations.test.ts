import { tmpdir } from 'node:os';
import { mkdtempDisposableSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { clusterState, stateNote } from '../status/cluster-state.ts';
import { diagnose } from '../status/diagnose.ts';
import { stateFinding, type Finding } from '../status/finding.ts';
import { memberNotes } from '../status/member-notes.ts';
import { endpointOf, seen, silent } from '../status/testing.ts';
import { Problem } from '../terminal/problem.ts';
import { makeBackupOf, showStatusOf } from './cluster-operations.ts';
import { runDoctor } from './doctor.ts';
import { Kubectl } from './kubectl.ts';
import { terminal } from './screen.ts';
import type { openSession } from './session/session.ts';

/** Three Ready pods. */
function kubectlWith(replicas: number): Kubectl {
  const status = { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] };
  const items = [1, 2, 3].map((i) => ({ metadata: { name: `m${i}` }, spec: {}, status }));
  const outputOf = (args: readonly string[]): object | undefined => {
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

/** One in which `binnacle doctor` reaches these members. */
const sessionWith =
  (
    responding: readonly number[],
    more: Finding[] = [],
    onResponse = () => {},
  ): typeof openSession =>
  async () => {
    const directory = mkdtempDisposableSync(join(tmpdir(), 'binnacle-session-'));
    const endpoints = [1, 2, 3].map((i) => (responding.includes(i) ? endpointOf(i) : silent(i)));
    const observation = seen({ endpoints });
    const findings = [...more, ...diagnose(observation)];
    const state = stateNote(clusterState(observation, findings));
    const stdout = JSON.stringify([...findings, ...memberNotes(observation), state]);
    return {
      directory: directory.path,
      backupStatusFlag: '',
      capture: async () => (onResponse(), { code: 0, stdout, stderr: '' }),
      attach: async () => 0,
      [Symbol.asyncDispose]: async () => directory.remove(),
    };
  };
const denied = () => Promise.reject(new Problem('Cannot read Secret db-login'));

async function status(kubectl: Kubectl, open: typeof openSession) {
  const lines: string[] = [];
  const screen = { ...terminal, color: false, line: (line = '') => void lines.push(line) };
  const code = await showStatusOf({ name: 'db', kubectl, commandLine: String }, screen, open);
  return [code, lines.join('\n')] as const;
}

test.each([
  [0, 'all members respond', 3, sessionWith([1, 2, 3]), /is serving\.[^]*m3 .*follower/],
  [1, 'a Ready pod does not respond', 3, sessionWith([1, 2]), /degraded[^]*m3 +unreachable/],
  [1, 'pods are missing', 5, sessionWith([1, 2, 3]), /To diagnose the problem/],
  [1, 'the user lacks a permission', 3, denied, /is unknown: .*Secret db-login[^]*m3 +ready/],
  [0, 'the cluster is stopped', 0, async () => undefined, /The cluster is stopped/],
])('status exits with status %i if %s', async (code, _, replicas, open, text) => {
  expect(await status(kubectlWith(replicas), open)).toEqual([code, expect.stringMatching(text)]);
});

test('status shows once why a member that has lost state waits, and how to continue', async () => {
  const open = sessionWith([1, 2], [stateFinding('m3', 'stale-disk', 'waiting for m2')]);
  const [, text] = await status(kubectlWith(3), open);
  expect(text).toMatch(/m3 .*waiting for m2.*\n +→ .*binnacle recover/);
  expect(text.match(/waiting for m2/g)).toHaveLength(1);
});

test('status shows the pods as they are after the members have responded', async () => {
  const kubectl = kubectlWith(3);
  const before = kubectl.try.bind(kubectl);
  const onResponse = () => {
    kubectl.try = async (args) => {
      const result = await before(args);
      return { ...result, stdout: result.stdout.replace('"True"', '"False"') };
    };
  };
  const [, text] = await status(kubectl, sessionWith([1, 2, 3], [], onResponse));
  expect(text).toContain('2 of 3 members ready');
});

test('doctor does not call a cluster healthy that it could not check', async () => {
  const lines: string[] = [];
  const screen = { ...terminal, line: (line = '') => void lines.push(line) };
  const cluster = { name: 'db', kubectl: kubectlWith(3) };
  expect(await runDoctor(cluster, ['-w', 'json'], screen, denied)).toBe(1);
  expect(JSON.parse(lines.join('\n')).at(-1).cluster.code).toBe('unknown');
});

test('--secondary uses the pod of its own CronJob, and never that of the first', async () => {
  const target = { name: 'db', kubectl: kubectlWith(3), commandLine: String };
  const screen = { ...terminal, line: () => {} };
  await expect(makeBackupOf(target, screen, ['--secondary'])).rejects.toThrow(
    /CronJob db-secondary not found .* backup.secondary.destination/,
  );
});
