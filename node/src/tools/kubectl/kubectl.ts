// Runs kubectl against one context and namespace.
import { spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { createInterface } from 'node:readline';
import { codeOf, shellWord } from '../../foundation/base/index.ts';
import { Problem } from '../terminal/problem.ts';

export interface Finished {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** Whether a program that this user can execute is on PATH. */
export function isInstalled(program: string): boolean {
  const { error } = spawnSync(program, ['version'], { stdio: 'ignore', timeout: 20_000 });
  // A missing program gives EACCES instead if PATH has a directory that the user cannot search.
  return codeOf(error) !== 'ENOENT' && codeOf(error) !== 'EACCES';
}

/**
 * Runs a program and captures its output.
 * @throws Problem if it cannot be started
 */
export function finish(
  program: string,
  args: readonly string[],
  input = '',
  env = process.env,
): Promise<Finished> {
  return new Promise((resolve, reject) => {
    const child = spawn(program, args, { env, stdio: ['pipe', 'pipe', 'pipe'] });
    const stdout = [] as Buffer[];
    const stderr = [] as Buffer[];
    child.stdout.on('data', (chunk: Buffer) => stdout.push(chunk));
    child.stderr.on('data', (chunk: Buffer) => stderr.push(chunk));
    child.stdin.on('error', () => undefined); // it may exit without reading all input
    child.stdin.end(input);
    child.once('error', (error) => reject(new Problem(`${program}: ${error.message}`)));
    child.once('close', (code) => {
      const out = Buffer.concat(stdout).toString();
      const err = Buffer.concat(stderr).toString();
      resolve({ code: code ?? -1, stdout: out, stderr: err });
    });
  });
}

/**
 * Runs a program with its output on the terminal.
 * @throws Problem when it fails
 */
export function runVisibly(
  program: string,
  args: readonly string[],
  { env }: { env: NodeJS.ProcessEnv },
): Promise<void> {
  return new Promise((resolve, reject) => {
    const child = spawn(program, args, { env, stdio: 'inherit' });
    child.once('error', (error) => reject(new Problem(`${program}: ${error.message}`)));
    child.once('close', (code, signal) => {
      const how = code === null ? `was killed by ${signal}` : `exited with status ${code}`;
      if (code === 0) resolve();
      else reject(new Problem(`'${program} ${args.join(' ')}' ${how}; see its output above.`));
    });
  });
}

/**
 * Keeps draining the output, because kubectl logs every connection and would block on a full pipe.
 */
export function lineWith(child: ChildProcess, wanted: RegExp): Promise<string> {
  return new Promise((resolve) => {
    const lines = createInterface({ input: child.stdout! }); // stdout is a pipe
    lines.on('line', (line) => wanted.test(line) && resolve(line));
  });
}

export class Kubectl {
  readonly namespace: string;
  readonly context: string;
  private readonly kubeconfig: string;

  /**
   * @param context '' for the current context
   * @param kubeconfig '' for kubectl's default
   */
  constructor(context: string, namespace: string, kubeconfig = '') {
    this.context = context;
    this.namespace = namespace;
    this.kubeconfig = kubeconfig;
  }

  /** Prepends the kubeconfig, context and namespace flags. */
  line(args: readonly string[]): string[] {
    const kubeconfig = this.kubeconfig === '' ? [] : ['--kubeconfig', this.kubeconfig];
    const context = this.context === '' ? [] : ['--context', this.context];
    const namespace = this.namespace === '' ? [] : ['-n', this.namespace];
    return [...kubeconfig, ...context, ...namespace, ...args];
  }

  /** The command prefix to show in hints. */
  get command(): string {
    return ['kubectl', ...this.line([])].map(shellWord).join(' ');
  }

  try(args: readonly string[], input?: string): Promise<Finished> {
    return finish('kubectl', this.line(args), input);
  }

  /**
   * Returns stdout.
   * @throws Problem with kubectl's error message
   */
  async run(args: readonly string[], input?: string): Promise<string> {
    const { code, stdout, stderr } = await this.try(args, input);
    if (code !== 0) throw new Problem(`kubectl ${args.join(' ')}: ${explain(stderr)}`);
    return stdout;
  }

  /** Returns undefined if the object does not exist. */
  async get<T extends object>(kind: string, name: string): Promise<T | undefined> {
    const text = await this.run(['get', kind, name, '--ignore-not-found', '-o', 'json']);
    return text.trim() === '' ? undefined : (JSON.parse(text) as T); // the caller chooses the type
  }

  /** Lists objects by label. A kind that the cluster does not serve yields an empty list. */
  async list<T extends object>(kinds: string, labels: string): Promise<T[]> {
    const { code, stdout, stderr } = await this.try(['get', kinds, '-l', labels, '-o', 'json']);
    if (code !== 0) {
      if (/the server doesn't have a resource type/.test(stderr)) return [];
      throw new Problem(`kubectl get ${kinds}: ${explain(stderr)}`);
    }
    return (JSON.parse(stdout) as { items: T[] }).items;
  }
}

/** The error message, without kubectl's repeated log lines. */
export function explain(stderr: string): string {
  const lines = stderr.split('\n').filter((line) => line !== '' && !/^[EW]\d{4} /.test(line));
  return lines.slice(-5).join('\n') || 'failed without an error message';
}
