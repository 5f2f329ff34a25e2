/** Runs a real kube-apiserver on a cluster, without nodes or controllers, and sends it requests. */
import { execFileSync } from 'node:child_process';
import { generateKeyPairSync, randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { connect, type ClientHttp2Session } from 'node:http2';
import { dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import { freePorts } from '../../../node/src/platform/testing/ports.ts';
import { Background } from '../../conformance/lib/process.ts';
import { sleep } from '../../../node/src/platform/testing/waiting.ts';
import type { Cluster } from '../lib/workload.ts';

const START_TIMEOUT_MS = 180_000;
const POLL_MS = 200;

const binary = (): string => process.env['KUBE_APISERVER'] ?? 'kube-apiserver';

/** @throws Error that explains how to get kube-apiserver, if there is none */
export function apiServerVersion(): string {
  try {
    const output = execFileSync(binary(), ['--version'], { encoding: 'utf8', stdio: 'pipe' });
    return output.trim().replace(/^Kubernetes v/, '');
  } catch (error) {
    const lines = [
      `cannot run ${binary()}: ${(error as Error).message}.`,
      'Put kube-apiserver on PATH, or set KUBE_APISERVER to its path. Download it from',
      'https://kubernetes.io/releases/download/, or install conda-forge’s kubernetes-server.',
      'The RangeStream workload needs version 1.37 or later.',
    ];
    throw new Error(lines.join('\n'), { cause: error });
  }
}

export interface Request {
  readonly method: 'GET' | 'POST' | 'PATCH' | 'DELETE';
  readonly path: string;
  readonly body?: object;
  readonly contentType?: string;
  /** Receives the response as it arrives, for a watch. */
  readonly onLine?: (line: string) => void;
  readonly signal?: AbortSignal;
}

export class ApiServer {
  readonly #process: Background;
  readonly #url: string;
  readonly #ca: Buffer;
  readonly #token = randomBytes(16).toString('hex');
  readonly #logFile: string;
  #session: ClientHttp2Session | undefined;

  private constructor(cluster: Cluster, port: number, flags: readonly string[]) {
    const directory = dirname(cluster.members[0]!.dataDir);
    const [keyFile, tokenFile] = [join(directory, 'signing.key'), join(directory, 'tokens.csv')];
    const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'prime256v1' });
    writeFileSync(keyFile, privateKey.export({ type: 'sec1', format: 'pem' }));
    writeFileSync(tokenFile, `${this.#token},admin,admin,system:masters\n`);
    const tls = cluster.certificates;
    const args = [
      `--etcd-cafile=${tls.caFile}`,
      `--etcd-certfile=${tls.clientCertFile}`,
      `--etcd-keyfile=${tls.clientKeyFile}`,
      '--bind-address=127.0.0.1',
      '--advertise-address=127.0.0.1',
      // The reconciler rejects a loopback address.
      '--endpoint-reconciler-type=none',
      `--secure-port=${port}`,
      `--tls-cert-file=${tls.serverCertFile}`,
      `--tls-private-key-file=${tls.serverKeyFile}`,
      `--token-auth-file=${tokenFile}`,
      '--service-cluster-ip-range=10.96.0.0/24',
      '--service-account-issuer=https://kubernetes.default.svc',
      `--service-account-key-file=${keyFile}`,
      `--service-account-signing-key-file=${keyFile}`,
      // No controller creates the service account that this plugin requires for a pod.
      '--disable-admission-plugins=ServiceAccount',
      ...flags,
    ];
    this.#url = `https://127.0.0.1:${port}`;
    this.#ca = readFileSync(tls.caFile);
    this.#logFile = join(directory, 'kube-apiserver.log');
    this.#process = new Background(binary(), args, { logFile: this.#logFile });
  }

  /** Resolves when the API server is ready and has created its namespaces. */
  static async start(
    cluster: Cluster,
    flags: readonly string[] = [],
    endpoints = cluster.endpoints,
  ): Promise<ApiServer> {
    const [port] = await freePorts(1);
    const server = new ApiServer(cluster, port!, [
      `--etcd-servers=${endpoints.join(',')}`,
      ...flags,
    ]);
    await server.untilServed('/readyz');
    for (const name of ['default', 'kube-node-lease'])
      await server.untilServed(`/api/v1/namespaces/${name}`);
    return server;
  }

  /** Repeats a GET until it succeeds, and returns the body. */
  async untilServed(path: string): Promise<string> {
    for (const deadlineMs = performance.now() + START_TIMEOUT_MS; ; await sleep(POLL_MS)) {
      try {
        return await this.send({ method: 'GET', path });
      } catch (error) {
        if (!this.#process.hasEnded && performance.now() < deadlineMs) continue;
        const log = readFileSync(this.#logFile, 'utf8').slice(-1500);
        throw new Error(`kube-apiserver does not serve ${path}. Its log ends with:\n${log}`, {
          cause: error,
        });
      }
    }
  }

  /** Returns the body of the response. @throws Error unless the status is 2xx */
  send(request: Request): Promise<string> {
    const { method, path, body, contentType = 'application/json', onLine, signal } = request;
    return new Promise((resolve, reject) => {
      const headers = { authorization: `Bearer ${this.#token}`, 'content-type': contentType };
      const stream = this.#connected().request(
        { ':method': method, ':path': path, ...headers },
        { endStream: false, signal },
      );
      let [status, text] = [0, ''];
      stream.setEncoding('utf8');
      stream.on('response', (response) => (status = response[':status'] ?? 0));
      stream.on('data', (chunk: string) => (text += chunk));
      if (onLine) createInterface(stream).on('line', onLine).on('error', reject);
      stream.on('error', reject);
      stream.on('close', () => {
        if (status >= 200 && status < 300) resolve(text);
        else reject(new Error(`${method} ${path}: status ${status}: ${text.slice(0, 300)}`));
      });
      stream.end(body === undefined ? undefined : JSON.stringify(body));
    });
  }

  #connected(): ClientHttp2Session {
    if (this.#session === undefined || this.#session.destroyed || this.#session.closed) {
      // Each request reports the error of its connection.
      this.#session = connect(this.#url, { ca: this.#ca }).on('error', () => undefined);
    }
    return this.#session;
  }

  async stop(): Promise<void> {
    this.#session?.destroy();
    await this.#process.stop('SIGKILL');
  }
}
