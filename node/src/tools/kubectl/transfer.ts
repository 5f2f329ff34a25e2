// Copies files between this machine and short-lived pods, through `kubectl exec`.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, open } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { Problem } from '../terminal/problem.ts';
import type { PodTemplate } from './job-template.ts';
import { jobOf, startJob, type NewJob } from './job.ts';
import type { Kubectl } from './kubectl.ts';

const MOUNT_PATH = '/var/lib/salvage';
const MEMBER_DIR = `${MOUNT_PATH}/data/member`;

export const waitingJob = (template: PodTemplate, prefix: string): NewJob =>
  jobOf(template, ['util', 'transfer', 'wait'], prefix);

/** Mounts no other claim, because that one may be bound to another node or zone. */
export function withOnlyClaim(template: PodTemplate, claimName: string): PodTemplate {
  const { volumes = [], containers } = template.spec;
  const kept = volumes.filter(({ persistentVolumeClaim }) => persistentVolumeClaim === undefined);
  const mounts = (containers[0]?.volumeMounts ?? []).filter(({ name }) =>
    kept.some((volume) => volume.name === name),
  );
  const mount = { name: 'salvage', mountPath: MOUNT_PATH, readOnly: true };
  const spec = {
    ...template.spec,
    volumes: [...kept, { name: mount.name, persistentVolumeClaim: { claimName } }],
    containers: [{ ...containers[0], volumeMounts: [...mounts, mount] }],
  };
  return { ...template, spec };
}

/** Disposing of it deletes its Job, and so does Ctrl-C. */
export class TransferPod implements AsyncDisposable {
  private readonly kubectl: Kubectl;
  private readonly job: string;
  private readonly interrupt = new AbortController();
  private readonly onSignal = (): void => this.interrupt.abort();

  private constructor(kubectl: Kubectl, job: string) {
    this.kubectl = kubectl;
    this.job = `job/${job}`;
    process.on('SIGINT', this.onSignal).on('SIGTERM', this.onSignal);
  }

  static async start(kubectl: Kubectl, job: NewJob, onProblem: (line: string) => void) {
    return new TransferPod(kubectl, await startJob(kubectl, job, onProblem));
  }

  /**
   * Copies the member's files into a new data directory, and returns their size.
   * @throws Problem
   */
  async download(dataDir: string): Promise<number> {
    const listing = await this.kubectl.run(this.line(['util', 'transfer', 'list', MEMBER_DIR]));
    let totalBytes = 0;
    for (const [name, bytes] of Object.entries(JSON.parse(listing) as Record<string, number>)) {
      if (name.split('/').includes('..'))
        throw new Problem(`${this.job} listed ${name}, which is outside the data directory.`);
      // Preallocated for the log, and still empty.
      if (/^wal\/.*\.tmp$/.test(name)) continue;
      const path = join(dataDir, 'member', name);
      await mkdir(dirname(path), { recursive: true });
      await using file = await open(path, 'wx', 0o600);
      await this.exec(['util', 'transfer', 'read', `${MEMBER_DIR}/${name}`], 'ignore', file.fd);
      // A short copy would look like damage, and its keys would be given up.
      const { size } = await file.stat();
      if (size !== bytes)
        throw new Problem(`The copy ${path} has ${size} bytes instead of ${bytes}.`);
      await file.sync();
      totalBytes += bytes;
    }
    return totalBytes;
  }

  /**
   * Runs `binnacle` with a local file as its input.
   * @throws Problem
   */
  async runWithInput(args: readonly string[], path: string): Promise<void> {
    await using file = await open(path);
    await this.exec(args, file.fd, 'inherit');
  }

  /**
   * Runs `binnacle` with a new local file as its output, and returns what it has reported.
   * @throws Problem
   */
  async runWithOutput(args: readonly string[], path: string): Promise<string> {
    await using file = await open(path, 'wx', 0o600);
    return await this.exec(args, 'ignore', file.fd);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    process.off('SIGINT', this.onSignal).off('SIGTERM', this.onSignal);
    // A claim cannot be deleted while a pod refers to it.
    await this.kubectl.run(['delete', this.job, '--cascade=foreground', '--timeout=5m']);
  }

  private line(args: readonly string[], hasInput = false): string[] {
    return ['exec', `--stdin=${hasInput}`, this.job, '-c', 'backup', '--', 'binnacle', ...args];
  }

  private async exec(
    args: readonly string[],
    input: number | 'ignore',
    output: number | 'inherit',
  ) {
    const child = spawn('kubectl', this.kubectl.line(this.line(args, input !== 'ignore')), {
      stdio: [input, output, 'pipe'],
      signal: this.interrupt.signal,
    });
    let reported = '';
    child.stderr!.setEncoding('utf8').on('data', (text: string) => {
      reported += text;
      process.stderr.write(text);
    });
    await once(child, 'close');
    if (child.exitCode !== 0)
      throw new Problem(
        `'binnacle ${args.join(' ')}' failed in ${this.job}; see its output above.`,
      );
    return reported;
  }
}
