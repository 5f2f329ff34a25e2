/** A cluster of Binnacle or etcd processes on loopback, with mutual TLS by default. */
import { existsSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import {
  certificateFilesIn,
  makeCertificates,
  type CertificateFiles,
} from '../../../node/src/platform/testing/certificates.ts';
import { memberFlags } from '../../../node/src/platform/testing/member-flags.ts';
import { oracle } from './paths.ts';
import { freePorts } from '../../../node/src/platform/testing/ports.ts';
import { Background, run, type Outcome, type RunOptions } from './process.ts';
import { eventually } from '../../../node/src/platform/testing/waiting.ts';

export interface Member {
  readonly name: string;
  readonly dataDir: string;
  readonly logFile: string;
  readonly clientUrl: string;
  readonly peerUrl: string;
  process: Background | undefined;
}

export interface ClusterOptions {
  readonly binary: string;
  /** Overrides `binary` per member. */
  readonly binaries?: readonly string[];
  readonly members: number;
  /** Instead of loopback: each member's address, and the command that runs a program there. */
  readonly hosts?: readonly { readonly address: string; readonly command: readonly string[] }[];
  readonly directory: string;
  /** False: plain HTTP for clients and peers (default true). */
  readonly tls?: boolean;
  /** A stopped cluster whose names and URLs are reused. */
  readonly inPlaceOf?: Cluster;
  /** A replacement for etcdctl: a program and its leading arguments. */
  readonly ctl?: readonly string[];
  /** The default NAME:PASSWORD for etcdctl. */
  readonly user?: string;
  /** More flags for every member. */
  readonly flags?: readonly string[];
  /** How long the members may take to become healthy (default 30 s). */
  readonly startTimeoutMs?: number;
}

export class Cluster {
  readonly members: Member[] = [];
  readonly certificates: CertificateFiles;
  readonly #options: ClusterOptions;

  private constructor(options: ClusterOptions, certificates: CertificateFiles) {
    this.#options = options;
    this.certificates = certificates;
  }

  /** Starts all members and waits until each serves a linearizable read. */
  static async start(options: ClusterOptions): Promise<Cluster> {
    const tls = join(options.directory, 'tls');
    const certificates = certificateFilesIn(tls);
    const addresses = options.hosts?.map(({ address }) => address);
    if (!existsSync(certificates.clientKeyFile)) await makeCertificates(tls, undefined, addresses);
    const cluster = new Cluster(options, certificates);
    const names = Array.from({ length: options.members }, (_, index) => `m${index + 1}`);
    for (const name of names) await cluster.describeMember(name);
    for (const member of cluster.members) cluster.startMember(member, 'new');
    try {
      await cluster.untilHealthy(options.startTimeoutMs);
    } catch (error) {
      await cluster.stop();
      throw error;
    }
    return cluster;
  }

  get endpoints(): string[] {
    return this.members.map((member) => member.clientUrl);
  }

  get #ctl(): string {
    return this.#options.ctl?.[0] ?? oracle('etcdctl');
  }

  get #tls(): boolean {
    return this.#options.tls ?? true;
  }

  /** The TLS flags for etcdctl. */
  get clientFlags(): string[] {
    const { user } = this.#options;
    const login = user === undefined ? [] : ['--user', user];
    if (!this.#tls) return login;
    const { caFile, clientCertFile, clientKeyFile } = this.certificates;
    return ['--cacert', caFile, '--cert', clientCertFile, '--key', clientKeyFile, ...login];
  }

  /** Allocates ports for a new member without starting it. */
  async describeMember(name: string): Promise<Member> {
    const { directory, inPlaceOf, hosts } = this.#options;
    const address = hosts?.[this.members.length]?.address ?? '127.0.0.1';
    const former = inPlaceOf?.members.find((each) => each.name === name);
    const [clientPort, peerPort] = await freePorts(2);
    const scheme = this.#tls ? 'https' : 'http';
    const member: Member = {
      name,
      dataDir: join(directory, name),
      logFile: join(directory, `${name}.log`),
      clientUrl: former?.clientUrl ?? `${scheme}://${address}:${clientPort}`,
      peerUrl: former?.peerUrl ?? `${scheme}://${address}:${peerPort}`,
      process: undefined,
    };
    mkdirSync(directory, { recursive: true });
    this.members.push(member);
    return member;
  }

  startMember(member: Member, state: 'new' | 'existing'): void {
    const initial = this.members.map((each) => `${each.name}=${each.peerUrl}`).join(',');
    const args = [
      ...memberFlags(member, initial, state, this.#tls ? this.certificates : undefined),
      ...(this.#options.flags ?? []),
    ];
    const { binary, binaries, hosts } = this.#options;
    const index = this.members.indexOf(member);
    const line = [...(hosts?.[index]?.command ?? []), binaries?.[index] ?? binary, ...args];
    member.process = new Background(line[0]!, line.slice(1), { logFile: member.logFile });
  }

  async untilHealthy(timeoutMs = 30_000): Promise<void> {
    await eventually(
      'a healthy cluster',
      async () => {
        const dead = this.members.find((member) => member.process?.hasEnded);
        if (dead) throw new Error(`${dead.name} ended: see ${dead.logFile}`);
        const outcome = await this.etcdctl(['endpoint', 'health']);
        return outcome.code === 0 ? true : undefined;
      },
      timeoutMs,
    );
  }

  /** Runs etcdctl against all members (or those of an `--endpoints` among the arguments). */
  etcdctl(args: readonly string[], options?: RunOptions): Promise<Outcome> {
    return run(this.#ctl, this.etcdctlArgs(args), options);
  }

  /** Starts etcdctl in the background. */
  etcdctlInBackground(args: readonly string[], options?: RunOptions): Background {
    return new Background(this.#ctl, this.etcdctlArgs(args), options);
  }

  etcdctlArgs(args: readonly string[]): string[] {
    const endpoints = args.some((word) => word.startsWith('--endpoints'))
      ? []
      : ['--endpoints', this.endpoints.join(',')];
    const first = this.#options.ctl?.slice(1) ?? [];
    return [...first, ...endpoints, ...this.clientFlags, ...args];
  }

  /**
   * Returns etcdctl's stdout without the final newline.
   * @throws Error on a nonzero exit status
   */
  async ctl(...args: string[]): Promise<string> {
    const outcome = await this.etcdctl(args);
    if (outcome.code !== 0) {
      throw new Error(`etcdctl ${args.join(' ')} ended with ${outcome.code}: ${outcome.stderr}`);
    }
    return outcome.stdout.replace(/\n$/, '');
  }

  /** Stops all members gracefully. */
  async stop(): Promise<void> {
    await Promise.all(this.members.map((member) => member.process?.stop()));
  }
}
