// etcd's programs, or links to Binnacle under their names, as a parent process uses them.
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePorts } from '../../../node/src/foundation/platform/testing/ports.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { BINARY } from '../../support/binary.ts';
import { oracle } from '../../support/oracle.ts';

const TOOLS = ['etcd', 'etcdctl', 'etcdutl'];
export const canCompare = process.platform === 'linux' && TOOLS.every((name) => oracle(name));

export interface Running {
  readonly child: ChildProcess;
  /** The exit status, or the name of the signal. */
  readonly ended: Promise<number | string>;
  /** Standard output so far, with one character per byte. */
  output(): string;
}

export interface Member extends Running {
  readonly flags: readonly string[];
  readonly port: number;
  /** Resolves once the member has acknowledged a write. */
  serves(): Promise<unknown>;
}

export class Installation {
  readonly directory = mkdtempSync(join(tmpdir(), 'binnacle-process-'));
  readonly #started: Running[] = [];

  constructor(kind: 'etcd' | 'binnacle') {
    for (const name of TOOLS)
      symlinkSync(kind === 'etcd' ? oracle(name)! : BINARY, join(this.directory, name));
  }

  /** Runs a Bash script that finds the programs in PATH. */
  start(script: string, variables: Readonly<Record<string, string>> = {}): Running {
    const inherited = Object.entries(process.env).filter(([name]) => !/^ETCD|_proxy$/i.test(name));
    const PATH = `${this.directory}:${process.env['PATH']}`;
    const child = spawn('bash', ['-c', `ulimit -c 0; ${script}`], {
      cwd: this.directory,
      env: { ...Object.fromEntries(inherited), PATH, LC_ALL: 'C', ...variables },
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    let output = '';
    child.stdout.on('data', (chunk: Buffer) => (output += chunk.toString('latin1')));
    child.stderr.resume();
    const ended = once(child, 'close').then(() => child.exitCode ?? child.signalCode!);
    const running = { child, ended, output: () => output };
    this.#started.push(running);
    return running;
  }

  /** @param script is followed by the member's flags */
  async member(script = 'exec etcd'): Promise<Member> {
    const [port = 0, peerPort] = await freePorts(2);
    const url = `http://127.0.0.1:${port}`;
    const flags = [
      ...['--data-dir', `data-${port}`, '--election-timeout=500'],
      ...[`--listen-client-urls=${url}`, `--advertise-client-urls=${url}`],
      `--listen-peer-urls=http://127.0.0.1:${peerPort}`,
    ];
    const running = this.start(`${script} ${flags.join(' ')}`);
    const put = { method: 'POST', body: '{"key":"cHJvYmU="}' };
    const serves = () =>
      eventually('a write', async () => (await fetch(`${url}/v3/kv/put`, put)).ok);
    await serves();
    return { ...running, flags, port, serves };
  }

  async remove(): Promise<void> {
    for (const { child } of this.#started) child.kill('SIGKILL');
    await Promise.all(this.#started.map(({ ended }) => ended));
    rmSync(this.directory, { recursive: true, force: true });
  }
}

/** Every signal that neither terminates nor stops a Go program. glibc reserves 32 and 33. */
export function sendHarmlessSignals({ child }: Running): void {
  const named = 'USR1 USR2 PIPE ALRM CHLD CONT URG XCPU XFSZ VTALRM PROF WINCH IO PWR'.split(' ');
  for (const name of named) process.kill(child.pid!, `SIG${name}`);
  // Go leaves 34 to musl.
  for (let realTime = 35; realTime <= 64; realTime++) process.kill(child.pid!, realTime);
}
