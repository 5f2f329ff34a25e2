// Mirrors a Secret into a directory, as a kubelet does, but without its delay.
import { mkdirSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Background } from '../../support/process.ts';
import type { Namespace } from '../cluster/namespace.ts';
import { until } from '../commands.ts';

export class MountedSecret implements AsyncDisposable {
  readonly directory: string;
  /** Every state that the Secret has had, decoded. */
  readonly versions: Record<string, string>[] = [];
  readonly #watch: Background;
  readonly #timer: NodeJS.Timeout;

  constructor(namespace: Namespace, name: string) {
    this.directory = join(namespace.directory, name);
    mkdirSync(this.directory);
    const flags = [`--field-selector=metadata.name=${name}`, '-o=jsonpath={.data}{"\\n"}'];
    this.#watch = namespace.background('get', 'secrets', '--watch', ...flags);
    this.#timer = setInterval(() => this.#update(), 100);
  }

  entry(key: string): string {
    return this.versions.at(-1)?.[key] ?? '';
  }

  /** For the TypeScript client. Server certificates name localhost, but no addresses. */
  get tls() {
    const bytes = (key: string) => Buffer.from(this.entry(key));
    const ca = bytes('ca.crt');
    const cert = bytes('tls.crt');
    const key = bytes('tls.key');
    return { ca, cert, key, serverName: 'localhost' };
  }

  untilIssued(): Promise<void> {
    return until(`a certificate in ${this.directory}`, () => this.entry('tls.crt') !== '');
  }

  #update(): void {
    for (const line of this.#watch.output.split('\n').slice(this.versions.length, -1)) {
      const data = JSON.parse(line || '{}') as Record<string, string>;
      const entries = Object.entries(data).map(([key, value]) => [key, atob(value)] as const);
      for (const [key, text] of entries) {
        writeFileSync(join(this.directory, 'new'), text, { mode: 0o600 });
        renameSync(join(this.directory, 'new'), join(this.directory, key));
      }
      this.versions.push(Object.fromEntries(entries));
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    clearInterval(this.#timer);
    await this.#watch.stop();
  }
}
