// A real kube-apiserver without nodes or controllers, from KUBERNETES_CACHE or PATH. It needs no
// root.
import { generateKeyPairSync, randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { connect, type ClientHttp2Session } from 'node:http2';
import { dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import { freePorts } from '../../node/src/foundation/platform/testing/ports.ts';
import { sleep } from '../../node/src/foundation/platform/testing/waiting.ts';
import { cacheDirectory, findProgram } from './paths.ts';
import { Background, run } from './process.ts';

const START_TIMEOUT_MS = 300_000;
const POLL_MS = 200;

const binDir = join(
  process.env['KUBERNETES_CACHE'] ?? join(dirname(cacheDirectory), 'kubernetes-1.36.3'),
  'bin',
);

export const kubernetesProgram = (name: string): string => findProgram(name, binDir);

export function exitWithoutApiServer(): void {
  if (existsSync(findProgram('kube-apiserver', binDir))) return;
  console.log(`skipped: kube-apiserver is neither on PATH nor in ${binDir}`);
  process.exit(0);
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

export interface ApiServerOptions {
  /** Defaults to `kubernetesProgram('kube-apiserver')`. */
  readonly binary?: string;
  /** Defaults to RBAC. */
  readonly authorization?: 'RBAC' | 'AlwaysAllow';
}

export class ApiServer implements AsyncDisposable {
  readonly #process: Background;
  readonly #url: string;
  readonly #caFile: string;
  readonly #token = randomBytes(16).toString('hex');
  readonly #logFile: string;
  /** The flags of kubectl. */
  readonly #connection: readonly string[];
  #session: ClientHttp2Session | undefined;

  private constructor(directory: string, port: number, binary: string, flags: readonly string[]) {
    mkdirSync(directory, { recursive: true });
    const keyFile = join(directory, 'signing.key');
    const tokenFile = join(directory, 'tokens.csv');
    const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'prime256v1' });
    writeFileSync(keyFile, privateKey.export({ type: 'sec1', format: 'pem' }));
    writeFileSync(tokenFile, `${this.#token},admin,admin,system:masters\n`);
    const args = [
      '--bind-address=127.0.0.1',
      '--advertise-address=127.0.0.1',
      // The reconciler rejects a loopback address.
      '--endpoint-reconciler-type=none',
      `--secure-port=${port}`,
      `--cert-dir=${directory}`,
      `--token-auth-file=${tokenFile}`,
      '--service-cluster-ip-range=10.96.0.0/24',
      '--service-account-issuer=https://kubernetes.default.svc',
      `--service-account-key-file=${keyFile}`,
      `--service-account-signing-key-file=${keyFile}`,
      ...flags,
    ];
    this.#url = `https://127.0.0.1:${port}`;
    this.#caFile = join(directory, 'apiserver.crt');
    this.#logFile = join(directory, 'kube-apiserver.log');
    this.#connection = [
      '--kubeconfig=/dev/null',
      `--cache-dir=${join(directory, 'kubectl')}`,
      `--server=${this.#url}`,
      `--certificate-authority=${this.#caFile}`,
      `--token=${this.#token}`,
    ];
    this.#process = new Background(binary, args, { logFile: this.#logFile });
  }

  /**
   * Resolves when the namespace `default` exists.
   * @param flags include the --etcd-* flags
   */
  static async start(
    directory: string,
    flags: readonly string[],
    { binary = kubernetesProgram('kube-apiserver'), authorization = 'RBAC' }: ApiServerOptions = {},
  ): Promise<ApiServer> {
    const [port] = await freePorts(1);
    const all = [`--authorization-mode=${authorization}`, ...flags];
    const server = new ApiServer(directory, port!, binary, all);
    try {
      await server.untilServed('/api/v1/namespaces/default');
      return server;
    } catch (error) {
      await server.stop();
      throw error;
    }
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

  /**
   * Returns the body of the response.
   * @throws Error unless the status is 2xx
   */
  send(request: Request): Promise<string> {
    const { method, path, body, contentType = 'application/json', onLine, signal } = request;
    return new Promise((resolve, reject) => {
      const headers = { authorization: `Bearer ${this.#token}`, 'content-type': contentType };
      const stream = this.#connected().request(
        { ':method': method, ':path': path, ...headers },
        { endStream: false, signal },
      );
      let status = 0;
      let text = '';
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
      this.#session = connect(this.#url, { ca: readFileSync(this.#caFile) }).on(
        'error',
        () => undefined,
      );
    }
    return this.#session;
  }

  /**
   * Returns stdout.
   * @throws Error unless it exits with status 0
   */
  async kubectl(args: readonly string[], input?: string): Promise<string> {
    const options = { timeoutMs: 120_000, ...(input !== undefined && { input }) };
    const outcome = await run(
      findProgram('kubectl', binDir),
      [...this.#connection, ...args],
      options,
    );
    if (outcome.code !== 0) throw new Error(`kubectl ${args.join(' ')}: ${outcome.stderr}`);
    return outcome.stdout;
  }

  /**
   * Serves the API without TLS or credentials until this process exits.
   * @returns its URL
   */
  async proxy(user?: string): Promise<string> {
    const args = [...this.#connection, 'proxy', '--port=0', ...(user ? [`--as=${user}`] : [])];
    const proxy = new Background(findProgram('kubectl', binDir), args);
    const output = await proxy.until((text) => /:\d+\n/.test(text), 120_000);
    return `http://${output.trim().split(' ').at(-1)}`;
  }

  async stop(): Promise<void> {
    this.#session?.destroy();
    await this.#process.stop('SIGKILL');
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }
}
