/**
 * Runs the programs in test/conformance/clients that drive a library. For each `NAME=URL,URL` in
 * PLACES, a program creates a client that watches SIGNAL_KEY and grants a lease of TTL_SECONDS. The
 * client then writes and renews, each with TIMEOUT_SECONDS and a pause of INTERVAL_SECONDS. It
 * relies on the library to retry and to reopen its watch. python-etcd3 and jetcd use the
 * certificates in TLS_DIR, if it is set. The program prints these lines:
 *
 *   NAME watch ok VALUE
 *   NAME write|lease ok
 *   NAME write|lease failed MILLISECONDS WHY
 *   NAME watch|lease lost WHY
 */
import { join } from 'node:path';
import { install } from '../conformance/client-libraries.ts';
import { conformanceDirectory } from '../support/paths.ts';
import { Background } from '../support/process.ts';
import { ASPECTS, PLACES, type Aspect, type Place } from './outcomes.ts';
import type { Subject } from './subject.ts';

export const SIGNAL_KEY = 'signal';
/** The value that is written to it after the fault. */
export const HEALED = 'healed';

/** Leases last longer than any fault, so that timing does not decide whether one expires. */
const SETTINGS = { SIGNAL_KEY, TIMEOUT_SECONDS: '6', INTERVAL_SECONDS: '0.3', TTL_SECONDS: '90' };

/** Installs the libraries, and returns the command line for each. */
export async function installDrivers(): Promise<Record<string, string[]>> {
  const [go, node, java, python, gateway, other] = await Promise.all([
    install('go'),
    install('node'),
    install('java'),
    install('python'),
    install('gateway'),
    install('python-other'),
  ]);
  const inPython = (directory: string, name: string) => ({
    [name]: [join(directory, 'venv/bin/python'), join(python, 'matrix.py'), name],
  });
  const classPath = `${java}/classes:${java}/lib/*`;
  return {
    ...inPython(other, 'python-etcd3'),
    ...inPython(python, 'aetcd'),
    ...inPython(gateway, 'etcd3gw'),
    ...inPython(other, 'etcd-client-py'),
    'npm-etcd3': [process.execPath, '--no-warnings', join(node, 'matrix.mjs')],
    jetcd: ['java', '-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC', '-cp', classPath, 'Matrix'],
    curl: [join(conformanceDirectory, 'clients/curl/matrix.sh')],
    go: [join(go, 'client'), 'matrix'],
  };
}

export class Driver implements Subject {
  readonly name: string;
  readonly #start: () => Background;
  #process: Background;
  /** Positions in the output. */
  #readyAt = 0;
  #healedAt = 0;

  constructor(
    name: string,
    [command = '', ...args]: readonly string[],
    endpoints: Readonly<Record<Place, readonly string[]>>,
    logFile: string,
  ) {
    const places = PLACES.map((place) => `${place}=${endpoints[place].join(',')}`).join(' ');
    this.name = name;
    const env = { ...SETTINGS, PLACES: places };
    this.#start = () => new Background(command, args, { env, logFile });
    this.#process = this.#start();
  }

  get output(): string {
    return this.#process.output;
  }

  async isReady(): Promise<boolean> {
    // The programs do not repeat their first calls, which can fail on a busy machine.
    if (this.#process.hasEnded || /^\w+ \w+ lost/m.test(this.output)) {
      await this.stop();
      this.#process = this.#start();
    }
    this.#readyAt = this.output.length;
    const works = (place: Place, aspect: Aspect) =>
      this.#since(0, place, aspect).at(-1)?.startsWith('ok') === true;
    return PLACES.every((place) => ASPECTS.every((aspect) => works(place, aspect)));
  }

  async onHealed(): Promise<void> {
    this.#healedAt = this.output.length;
  }

  async hasRecovered(place: Place, aspect: Aspect): Promise<boolean> {
    const wanted = aspect === 'watch' ? `ok ${HEALED}` : 'ok';
    return this.#since(this.#healedAt, place, aspect).includes(wanted);
  }

  async reports(place: Place, aspect: Aspect): Promise<string[]> {
    return this.#since(this.#readyAt, place, aspect);
  }

  async stop(): Promise<void> {
    // The end of the grace period kills the program's children too.
    await this.#process.stop('SIGKILL', 0);
  }

  #since(position: number, place: Place, aspect: Aspect): string[] {
    const prefix = `${place} ${aspect} `;
    const lines = this.output.slice(position).split('\n');
    return lines.filter((line) => line.startsWith(prefix)).map((line) => line.slice(prefix.length));
  }
}
