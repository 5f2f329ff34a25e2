// `kubectl binnacle salvage`: combines the readable data of all volumes into one backup. They are
// combined on this machine, because no node can mount the volumes of several zones.
import { mkdir, readdir, stat } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { messageOf, sizeText } from '../../foundation/base/index.ts';
import { textFlag, type Flags } from '../terminal/flags.ts';
import { Problem } from '../terminal/problem.ts';
import type { Command } from '../terminal/program.ts';
import { claimOfPod } from '../../operations/kubernetes/index.ts';
import { CONFIRM_FLAGS } from './change-flags.ts';
import type { Target } from './cluster-operations.ts';
import { podTemplateOf } from './job-template.ts';
import type { NewJob } from './job.ts';
import { runVisibly } from './kubectl.ts';
import type { PrintedSet } from './objects.ts';
import { confirmed, type Screen } from './screen.ts';
import { TransferPod, waitingJob, withOnlyClaim } from './transfer.ts';

interface Plan {
  readonly replicas: number;
  readonly directory: string;
  /** By the name of the member's pod. */
  readonly readers: ReadonlyMap<string, NewJob>;
  readonly importer: NewJob;
}

export const salvageCommand = (find: () => Promise<Target>, screen: Screen): Command => ({
  name: 'salvage',
  parameters: '[POD]…',
  summary: 'Stop the members, and save the readable data of their volumes as a backup',
  description:
    "Copies each member's data to this machine, and changes nothing on the volumes. Name pods to use only their volumes.",
  examples: ['kubectl binnacle salvage -n db'],
  flags: [
    textFlag('directory', 'salvage', 'Empty local directory for the copies and the result.'),
    ...CONFIRM_FLAGS,
  ],
  run: async (pods, flags) => {
    process.exitCode = await salvage(await find(), pods, flags, screen);
  },
});

async function salvage(target: Target, pods: readonly string[], flags: Flags, screen: Screen) {
  const { name, kubectl } = target;
  const plan = await planOf(target, pods, resolve(flags.text('directory')), screen);
  screen.line(`Salvage cluster ${name} in namespace ${kubectl.namespace}:`);
  screen.line('  1. Stop all members. They stay stopped afterwards.');
  screen.line(`  2. Copy the data of ${[...plan.readers.keys()].join(', ')} to ${plan.directory}.`);
  screen.line('  3. Save what is readable as a backup.');
  if (flags.bool('plan')) return 0;
  if (!(await confirmed(screen, flags.bool('yes'), name))) return 1;
  await mkdir(plan.directory, { recursive: true, mode: 0o700 });
  const start = `${kubectl.command} scale statefulset ${name} --replicas=${plan.replicas || 'N'}`;
  try {
    await saveCopies(target, plan, await copyVolumes(target, plan, screen), screen);
  } catch (error) {
    throw new Problem(
      `${messageOf(error)}\nThe volumes are unchanged. Retry with an empty --directory, and name the other pods to leave out an unavailable volume. To start the members again: ${start}`,
    );
  }
  screen.line(
    `\nNext, read the losses above, and keep the local directory, which has the only other copy of the volumes. Then delete the members' claims, and run:\n  ${start}`,
  );
  screen.line(`  ${target.commandLine('restore NAME')}`);
  return 0;
}

/**
 * Finds what would fail while the members still run.
 * @throws Problem
 */
async function planOf(
  target: Target,
  wanted: readonly string[],
  directory: string,
  screen: Screen,
): Promise<Plan> {
  const { name, kubectl } = target;
  if ((await readdir(directory).catch(() => [])).length > 0)
    throw new Problem(`${directory} is not empty. Choose another --directory.`);
  const template = await podTemplateOf(kubectl, name, 'backup', screen.line);
  const replicas = (await kubectl.get<PrintedSet>('statefulset', name))?.spec.replicas ?? 0;
  // Not by label, which claims from another chart lack.
  const claims = await kubectl.run(['get', 'pvc', '-o', 'jsonpath={.items[*].metadata.name}']);
  const all = claims.split(' ').flatMap((claim) => {
    const ordinal = Number(claim.split('-').at(-1));
    const pod = `${name}-${ordinal}`;
    return claim === claimOfPod(pod) ? [{ pod, ordinal }] : [];
  });
  const unknown = wanted.find((one) => !all.some(({ pod }) => pod === one));
  if (unknown !== undefined || all.length === 0)
    throw new Problem(
      `${unknown ?? name} has no volume to salvage. Pods with a volume: ${all.map(({ pod }) => pod).join(', ') || 'none; restore a backup instead'}.`,
    );
  const prefix = `${name}-salvage`;
  const readers = new Map(
    all
      .filter(({ pod, ordinal }) =>
        wanted.length > 0 ? wanted.includes(pod) : ordinal < (replicas || Infinity),
      )
      .map(({ pod }) => [pod, waitingJob(withOnlyClaim(template, claimOfPod(pod)), prefix)]),
  );
  const importer = waitingJob(template, prefix);
  const list = { apiVersion: 'v1', kind: 'List', items: [...readers.values(), importer] };
  await kubectl.run(['create', '--dry-run=server', '-f', '-'], JSON.stringify(list));
  return { replicas, directory, readers, importer };
}

/** Returns the local data directories. */
async function copyVolumes({ name, kubectl }: Target, plan: Plan, screen: Screen) {
  screen.line('Stopping the members.');
  await kubectl.run(['scale', 'statefulset', name, '--replicas=0']);
  const pods = [...plan.readers.keys()];
  await kubectl.run(['wait', '--for=delete', '--timeout=5m', ...pods.map((pod) => `pod/${pod}`)]);
  const dataDirs: string[] = [];
  for (const [member, job] of plan.readers) {
    await using pod = await TransferPod.start(kubectl, job, screen.line);
    const dataDir = join(plan.directory, member);
    const bytes = await pod.download(dataDir);
    if ((await kubectl.get<PrintedSet>('statefulset', name))?.spec.replicas !== 0)
      throw new Problem(
        'The members were started again, so the copy may be inconsistent. If Argo CD or Flux did that, deploy `stopped: true` first.',
      );
    screen.line(bytes > 0 ? `Copied ${member} (${sizeText(bytes)}).` : `${member} has no data.`);
    if (bytes > 0) dataDirs.push(dataDir);
  }
  if (dataDirs.length === 0) throw new Problem('No volume has data. Restore a backup instead.');
  return dataDirs;
}

async function saveCopies({ kubectl }: Target, plan: Plan, dataDirs: string[], screen: Screen) {
  const output = join(plan.directory, 'salvaged.db');
  const self = [...process.execArgv, process.argv[1] ?? ''];
  const env = { ...process.env, BINNACLE_CALLED_AS: 'binnacle' };
  await runVisibly(
    process.execPath,
    [...self, 'util', 'salvage', ...dataDirs, '--output', output],
    { env },
  );
  await using pod = await TransferPod.start(kubectl, plan.importer, screen.line);
  const { size } = await stat(output);
  await pod.runWithInput(
    ['backup', 'save', '--snapshot-file=-', `--snapshot-bytes=${size}`],
    output,
  );
}
