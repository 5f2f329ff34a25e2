/**
 * A TestCluster that is operated with etcdctl, for the suites that compare Binnacle with etcd. It
 * uses mutual TLS by default, and its directory outlives it, so that another server can open the
 * data.
 */
import { existsSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import {
  certificateFilesIn,
  makeCertificates,
  type CertificateFiles,
} from '../../node/src/foundation/platform/testing/certificates.ts';
import { eventually } from '../../node/src/foundation/platform/testing/waiting.ts';
import { TestCluster, type Place } from './cluster.ts';
import type { TestMember } from './member.ts';
import { oracle } from './paths.ts';
import { Background, run, type Outcome, type RunOptions } from './process.ts';

const STOP_GRACE_MS = 5_000;

export interface EtcdctlClusterOptions {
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
  readonly inPlaceOf?: TestCluster;
  /** A replacement for etcdctl: a program and its leading arguments. */
  readonly ctl?: readonly string[];
  /** The default NAME:PASSWORD for etcdctl. */
  readonly user?: string;
  /** More flags for every member. */
  readonly flags?: readonly string[];
  /** How long the members may take to become healthy (default 30 s). */
  readonly startTimeoutMs?: number;
}

export class EtcdctlCluster extends TestCluster {
  readonly #options: EtcdctlClusterOptions;

  private constructor(options: EtcdctlClusterOptions, certificates: CertificateFiles | undefined) {
    super(options.directory, certificates, options.flags ?? []);
    this.#options = options;
  }

  /** Starts all members and waits until each serves a linearizable read. */
  static async start(options: EtcdctlClusterOptions): Promise<EtcdctlCluster> {
    mkdirSync(options.directory, { recursive: true });
    const certificates = options.tls === false ? undefined : await certificatesOf(options);
    const cluster = new EtcdctlCluster(options, certificates);
    await cluster.describe(options.members, (index) => cluster.placeOf(index));
    for (const member of cluster.members) member.start();
    try {
      await cluster.untilHealthy(options.startTimeoutMs);
    } catch (error) {
      await cluster.stop();
      throw error;
    }
    return cluster;
  }

  placeOf(index: number): Required<Pick<Place, 'launch'>> & Place {
    const { binary, binaries, hosts, inPlaceOf } = this.#options;
    const host = hosts?.[index];
    const former = inPlaceOf?.members[index];
    const command = host?.command ?? [];
    return {
      ...(host && { address: host.address }),
      ...(former && { clientUrl: former.clientUrl, peerUrl: former.peerUrl }),
      launch: () => ({ command, binary: binaries?.[index] ?? binary, detached: true }),
    };
  }

  override join(name: string): Promise<TestMember> {
    return super.join(name, this.placeOf(this.members.length).launch);
  }

  get #ctl(): string {
    return this.#options.ctl?.[0] ?? oracle('etcdctl');
  }

  /** The TLS flags for etcdctl. */
  get clientFlags(): string[] {
    const { user } = this.#options;
    const login = user === undefined ? [] : ['--user', user];
    const tls = this.clientTls;
    if (tls === undefined) return login;
    return ['--cacert', tls.caFile, '--cert', tls.certFile, '--key', tls.keyFile, ...login];
  }

  /** Every member must be running. */
  override async untilHealthy(timeoutMs = 30_000): Promise<void> {
    await eventually(
      'a healthy cluster',
      async () => {
        const dead = this.members.find((member) => !member.isRunning);
        if (dead) throw new Error(`${dead.name} has exited: see ${dead.logFile}`);
        return (await this.etcdctl(['endpoint', 'health'])).code === 0;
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

  /** Stops all members gracefully, and keeps their data. */
  override async stop(): Promise<void> {
    await Promise.all(this.members.map((member) => member.stop('SIGTERM', STOP_GRACE_MS)));
  }
}

/** Those of an earlier cluster in the directory, or new ones. */
async function certificatesOf(options: EtcdctlClusterOptions): Promise<CertificateFiles> {
  const directory = join(options.directory, 'tls');
  const files = certificateFilesIn(directory);
  const addresses = options.hosts?.map(({ address }) => address);
  if (!existsSync(files.clientKeyFile)) await makeCertificates(directory, undefined, addresses);
  return files;
}
