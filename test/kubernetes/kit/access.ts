// Connects clients through the client Service, with the certificates from the client Secret.
import { mkdirSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Client, type ClientOptions } from '../../../node/src/client/index.ts';
import type { Background } from '../../support/process.ts';
import { eventually } from '../../../node/src/platform/testing/waiting.ts';
import type { Kubectl } from './kubectl.ts';

const CLIENT_PORT = 2379;
const FILES = ['tls.crt', 'tls.key', 'ca.crt'] as const;

/** What an application has: an address, and a directory that mirrors the client Secret. */
export class ApplicationAccess {
  /** False while clients connect without TLS. */
  secure: boolean;
  readonly #kubectl: Kubectl;
  readonly #release: string;
  readonly #directory: string;
  #address = '';
  #port = CLIENT_PORT;
  #watch: Background | undefined;
  #seenLines = 0;
  #mounted = '';

  constructor(kubectl: Kubectl, release: string, directory: string, secure: boolean) {
    this.#kubectl = kubectl;
    this.#release = release;
    this.#directory = directory;
    this.secure = secure;
    mkdirSync(directory, { recursive: true });
  }

  /** Changes whenever clients must reconnect with another scheme or address. */
  get way(): string {
    return `${this.secure ? 'https' : 'http'}://${this.#address}`;
  }

  /** A recreated Service has a new address. */
  async find(): Promise<void> {
    const service = await this.#kubectl.get<{ spec: { clusterIP: string } }>(
      'service',
      this.#release,
    );
    if (service === undefined) throw new Error(`there is no Service ${this.#release}`);
    this.#address = service.spec.clusterIP;
  }

  /**
   * Starts mirroring the client Secret.
   * @param nodePort where to connect instead of the Service's cluster IP
   */
  async start(nodePort?: { host: string; port: number }): Promise<void> {
    if (nodePort === undefined) await this.find();
    else [this.#address, this.#port] = [nodePort.host, nodePort.port];
    const template = FILES.map((name) => `{.data.${name.replace('.', '\\.')}}`).join(' ');
    this.#watch = this.#kubectl.watch('secret', `${this.#release}-client-tls`, template);
    if (this.secure) await this.untilCertificates();
  }

  async stop(): Promise<void> {
    await this.#watch?.stop();
  }

  get hasCertificates(): boolean {
    this.#follow();
    return this.#mounted !== '';
  }

  async untilCertificates(timeoutMs = 60_000): Promise<void> {
    const found = async (): Promise<true | undefined> =>
      Promise.resolve(this.hasCertificates || undefined);
    await eventually(`Secret ${this.#release}-client-tls`, found, timeoutMs);
  }

  /** A client whose calls go through the Service. */
  client(options: Partial<ClientOptions> = {}): Client {
    return this.#client(this.#address, this.secure, options);
  }

  /** Whether a member accepts new connections with or without TLS. */
  async isServed(podAddress: string, secure: boolean): Promise<boolean> {
    const client = this.#client(podAddress, secure, { timeoutMs: 1_000 });
    try {
      await client.get('kit/');
      return true;
    } catch {
      return false;
    } finally {
      client.close();
    }
  }

  /** The URL of one member by its pod's address, for calls that are about it. */
  urlOf(podAddress: string, secure = this.secure): string {
    return `${secure ? 'https' : 'http'}://${podAddress}:${this.#port}`;
  }

  #client(host: string, secure: boolean, options: Partial<ClientOptions>): Client {
    this.#follow();
    const file = (name: string): string => join(this.#directory, name);
    const tls = {
      caFile: file('ca.crt'),
      certFile: file('tls.crt'),
      keyFile: file('tls.key'),
      // The Service's name, which this host can't resolve.
      serverName: `${this.#release}.${this.#kubectl.namespace}.svc`,
    };
    return new Client({
      endpoints: [this.urlOf(host, secure)],
      ...(secure && { tls }),
      ...options,
    });
  }

  /** Writes the newest state of the Secret, as a kubelet does for pods that mount it. */
  #follow(): void {
    const lines = this.#watch?.output.split('\n').slice(0, -1) ?? [];
    if (lines.length === this.#seenLines) return;
    this.#seenLines = lines.length;
    const newest = lines.at(-1) ?? '';
    const values = newest.split(' ');
    if (newest === this.#mounted || values.length !== FILES.length || values.includes('')) return;
    FILES.forEach((name, index) => {
      const path = join(this.#directory, name);
      writeFileSync(`${path}.new`, Buffer.from(values[index] ?? '', 'base64'), { mode: 0o600 });
      renameSync(`${path}.new`, path);
    });
    this.#mounted = newest;
  }

  /** Call periodically to update the directory. */
  refresh(): void {
    this.#follow();
  }
}
