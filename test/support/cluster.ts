// Clusters of server processes on loopback, for tests.
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { request as httpRequest } from 'node:http';
import { request as httpsRequest } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePorts } from '../../node/src/foundation/platform/testing/ports.ts';
import {
  makeCertificates,
  type CertificateFiles,
} from '../../node/src/foundation/platform/testing/certificates.ts';
import { memberFlags } from '../../node/src/foundation/platform/testing/member-flags.ts';
import { TestMember, type Launch } from './member.ts';
import { eventually } from '../../node/src/foundation/platform/testing/waiting.ts';

/** Overrides where a member runs. The default is loopback and the cluster's directory. */
export interface Place {
  /** IPv4 address of its listeners. */
  readonly address?: string;
  /** Both default to a port on `address`. */
  readonly clientUrl?: string;
  readonly peerUrl?: string;
  readonly dataDir?: string;
  readonly launch?: () => Launch;
}

export interface ClusterOptions {
  /** Defaults to 1. */
  readonly members?: number;
  /** Enables mutual TLS for client and peer traffic. */
  readonly tls?: boolean;
  /** Additional flags for every member, such as `['--max-txn-ops', '16']`. */
  readonly flags?: readonly string[];
  /** Called once per member, starting at index 0, with the cluster's directory. */
  readonly place?: (index: number, directory: string) => Place;
  /** How long to wait for all members to become healthy. Defaults to 50 s. */
  readonly startTimeoutMs?: number;
}

/** Starts members and waits until each serves linearizable reads. Call `stop` after the test. */
export async function startCluster(options: ClusterOptions = {}): Promise<TestCluster> {
  const directory = await mkdtemp(join(tmpdir(), 'binnacle-test-'));
  const certificates = options.tls ? await makeCertificates(join(directory, 'tls')) : undefined;
  const cluster = new TestCluster(directory, certificates, options.flags ?? []);
  try {
    await cluster.describe(options.members ?? 1, options.place);
    for (const member of cluster.members) member.start();
    await cluster.untilHealthy(options.startTimeoutMs);
  } catch (error) {
    await cluster.stop();
    throw error;
  }
  return cluster;
}

export class TestCluster {
  /** Holds the members' data, logs and certificates; removed by `stop`. */
  readonly directory: string;
  readonly certificates: CertificateFiles | undefined;
  readonly members: TestMember[] = [];
  readonly #flags: readonly string[];

  constructor(
    directory: string,
    certificates: CertificateFiles | undefined,
    flags: readonly string[],
  ) {
    this.directory = directory;
    this.certificates = certificates;
    this.#flags = flags;
  }

  /** Client URLs of all members. */
  get endpoints(): string[] {
    return this.members.map((member) => member.clientUrl);
  }

  /** The client's `tls` option, or undefined without TLS. */
  get clientTls(): { caFile: string; certFile: string; keyFile: string } | undefined {
    const files = this.certificates;
    if (files === undefined) return undefined;
    return {
      caFile: files.caFile,
      certFile: files.clientCertFile,
      keyFile: files.clientKeyFile,
    };
  }

  member(index: number): TestMember {
    const member = this.members[index];
    if (member === undefined) throw new Error(`no member ${index}`);
    return member;
  }

  /** Defines the first `count` members of a new cluster without starting them. */
  async describe(count: number, place: ClusterOptions['place'] = () => ({})): Promise<void> {
    const ports = await freePorts(2 * count);
    const names = Array.from({ length: count }, (_, index) => `m${index + 1}`);
    const places = names.map((_, index) => place(index, this.directory));
    const url = (index: number, port: number): string =>
      `${this.#scheme}://${places[index]?.address ?? '127.0.0.1'}:${ports[2 * index + port]}`;
    const peerUrls = places.map(({ peerUrl }, index) => peerUrl ?? url(index, 1));
    const initial = names.map((name, index) => `${name}=${peerUrls[index]}`).join(',');
    names.forEach((name, index) => {
      const clientUrl = places[index]?.clientUrl ?? url(index, 0);
      this.#add(name, clientUrl, peerUrls[index]!, initial, 'new', places[index]);
    });
  }

  /**
   * Defines one more member for a running cluster. Add its `peerUrl` with MemberAdd, then call its
   * `start`.
   */
  async join(name: string, launch?: () => Launch): Promise<TestMember> {
    const [clientPort, peerPort] = await freePorts(2);
    const peerUrl = `${this.#scheme}://127.0.0.1:${peerPort}`;
    const others = this.members.map((member) => `${member.name}=${member.peerUrl}`);
    const initial = [...others, `${name}=${peerUrl}`].join(',');
    const clientUrl = `${this.#scheme}://127.0.0.1:${clientPort}`;
    return this.#add(name, clientUrl, peerUrl, initial, 'existing', launch && { launch });
  }

  /** Resolves once every running member serves a linearizable read. */
  async untilHealthy(timeoutMs = 50_000): Promise<void> {
    for (const member of this.members) {
      await eventually(
        `${member.name} to be healthy`,
        async () => {
          if (!member.isRunning) return true;
          const health = await this.get(member, '/health');
          return health.includes('"true"');
        },
        timeoutMs,
      ).catch(async (error: unknown) => {
        const log = await readFile(member.logFile, 'utf8').catch(() => '');
        throw new Error(`${String(error)}; its log ends:\n${log.slice(-3_000)}`);
      });
    }
  }

  /** Returns the body of a GET request to a member's client URL, regardless of the status. */
  async get(member: TestMember, path: string): Promise<string> {
    const files = this.certificates;
    const tls = files && {
      ca: await readFile(files.caFile),
      cert: await readFile(files.clientCertFile),
      key: await readFile(files.clientKeyFile),
    };
    const send = files ? httpsRequest : httpRequest;
    return new Promise((resolve, reject) => {
      const request = send(
        new URL(path, member.clientUrl),
        { ...tls, agent: false },
        (response) => {
          const chunks: Buffer[] = [];
          response.on('data', (chunk: Buffer) => chunks.push(chunk));
          response.once('end', () => resolve(Buffer.concat(chunks).toString()));
          response.once('error', reject);
        },
      );
      request.setTimeout(2_000, () => request.destroy(new Error('no answer within 2 s')));
      request.once('error', reject);
      request.end();
    });
  }

  /** Kills all members and removes their data. */
  async stop(): Promise<void> {
    await Promise.all(this.members.map((member) => member.kill()));
    await rm(this.directory, { recursive: true, force: true });
  }

  get #scheme(): string {
    return this.certificates ? 'https' : 'http';
  }

  #add(
    name: string,
    clientUrl: string,
    peerUrl: string,
    initialCluster: string,
    state: 'new' | 'existing',
    place: Place = {},
  ): TestMember {
    const dataDir = place.dataDir ?? join(this.directory, name);
    const logFile = join(this.directory, `${name}.log`);
    const description = { name, dataDir, logFile, clientUrl, peerUrl };
    const flags = memberFlags(description, initialCluster, state, this.certificates);
    const member = new TestMember(description, [...flags, ...this.#flags], place.launch);
    this.members.push(member);
    return member;
  }
}
