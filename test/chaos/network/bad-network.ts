// Runs members in separate network namespaces, joined by links that the test can degrade.
// native/bad-network.c forwards the frames. Clients stay in the host's namespace. Everything is
// cleaned up however the process exits.
import { spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import { createInterface } from 'node:readline';
import { compile, noCompiler } from '../native/compile.ts';

/** One end of a link: a member's index, or the clients. */
export type Side = number | 'clients';

/** The rules for one direction of a link. Probabilities range from 0 to 1. */
export interface LinkRules {
  readonly delayMs?: number;
  /** Maximum additional delay. Frames stay in order. */
  readonly jitterMs?: number;
  readonly loss?: number;
  readonly duplicate?: number;
  /** Probability that a frame overtakes delayed ones. */
  readonly reorder?: number;
  /** Probability that one bit is flipped. */
  readonly corrupt?: number;
  /** Larger frames are dropped without notice, as after an MTU mismatch. */
  readonly maxBytes?: number;
}

export interface NetworkStats {
  readonly carried: number;
  readonly lost: number;
  readonly duplicated: number;
  readonly reordered: number;
  readonly corrupted: number;
  readonly delayed: number;
}

const ALL_LOST: LinkRules = { loss: 1 };
const NETWORKS = 250;

/** Returns the reason if the network cannot be created here. */
export function noBadNetwork(): string | undefined {
  if (process.getuid?.() !== 0) return 'not root';
  if (!existsSync('/dev/net/tun')) return 'no /dev/net/tun';
  if (spawnSync('nsenter', ['--version']).status !== 0)
    return 'no nsenter: apt-get install util-linux';
  const reason = noCompiler();
  if (reason !== undefined) return reason;
  using program = compile('bad-network');
  const { status, stderr } = spawnSync(program.path, ['1', freePrefix(), '1'], {
    input: '',
  });
  return status === 0 ? undefined : stderr?.toString().trim();
}

/** Returns the reason if rates cannot be limited here. */
export function noTrafficControl(): string | undefined {
  return spawnSync('tc', ['-V']).status === 0 ? undefined : 'no tc: apt-get install iproute2';
}

export class BadNetwork {
  readonly #child: ChildProcess;
  readonly #responses: AsyncIterator<string>;
  readonly #prefix: string;
  readonly #namespaces: readonly string[];
  readonly members: number;

  private constructor(
    child: ChildProcess,
    responses: AsyncIterator<string>,
    prefix: string,
    namespaces: readonly string[],
  ) {
    this.#child = child;
    this.#responses = responses;
    this.#prefix = prefix;
    this.#namespaces = namespaces;
    this.members = namespaces.length;
  }

  static async start(members: number, seed: number): Promise<BadNetwork> {
    const prefix = freePrefix();
    using program = compile('bad-network');
    const child = spawn(program.path, [String(seed), prefix, String(members)], {
      stdio: ['pipe', 'pipe', 'inherit'],
    });
    child.stdin.on('error', () => {}); // a missing response reports that it exited
    const responses = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
    const { value, done } = await responses.next();
    if (done === true) throw new Error('no network');
    const descriptors = value.split(' ').slice(1);
    const namespaces = descriptors.map((descriptor) => `/proc/${child.pid}/fd/${descriptor}`);
    return new BadNetwork(child, responses, prefix, namespaces);
  }

  readonly place = (index: number) => ({
    address: this.address(index),
    launch: () => ({ command: this.enter(index) }),
  });

  /** Sets the rules for traffic from one side to the other. */
  async link(from: Side, to: Side, rules: LinkRules = {}): Promise<void> {
    const { delayMs = 0, jitterMs = 0, loss = 0, duplicate = 0, reorder = 0, corrupt = 0 } = rules;
    const times = [delayMs, jitterMs].map((ms) => Math.round(ms * 1000));
    const chances = [loss, duplicate, reorder, corrupt].map((one) => Math.round(one * 1e6));
    await this.#command(
      `link ${[portOf(from), portOf(to), ...times, ...chances, rules.maxBytes ?? 0].join(' ')}`,
    );
  }

  /** Blocks one direction and leaves the other unchanged. */
  async cut(from: Side, to: Side): Promise<void> {
    await this.link(from, to, ALL_LOST);
  }

  /**
   * Blocks both directions between members of different groups. Clients still reach all members.
   */
  async partition(groups: readonly (readonly number[])[]): Promise<void> {
    for (const group of groups) {
      for (const other of groups) {
        if (other === group) continue;
        for (const from of group) for (const to of other) await this.cut(from, to);
      }
    }
  }

  /** Sets every direction between members. */
  async between(rules: LinkRules): Promise<void> {
    for (const [from, to] of this.#pairs()) {
      if (from !== 'clients' && to !== 'clients') await this.link(from, to, rules);
    }
  }

  /** Restores all links and removes all rate limits. */
  async mend(): Promise<void> {
    for (const [from, to] of this.#pairs()) await this.link(from, to);
    for (let index = 0; index < this.members; index++) this.limitRate(index, undefined);
  }

  /** Limits a member's outgoing traffic with tc's token bucket, in kbit/s. */
  limitRate(index: number, kbits: number | undefined): void {
    if (noTrafficControl() !== undefined) return;
    const limit = ['tbf', 'rate', `${kbits}kbit`, 'burst', '16kb', 'latency', '400ms'];
    const change =
      kbits === undefined
        ? ['del', 'dev', 'eth0', 'root']
        : ['replace', 'dev', 'eth0', 'root', ...limit];
    const [file = '', ...args] = [...this.enter(index), 'tc', 'qdisc', ...change];
    const { status, stderr } = spawnSync(file, args);
    if (status !== 0 && kbits !== undefined) throw new Error(`tc: ${stderr?.toString()}`);
  }

  /** Number of frames delayed by the token bucket since its rate was set. */
  heldBack(index: number): number {
    if (noTrafficControl() !== undefined) return 0;
    const [file = '', ...args] = [...this.enter(index), 'tc', '-s', 'qdisc', 'show', 'dev', 'eth0'];
    const { stdout } = spawnSync(file, args);
    return Number(/overlimits (\d+)/.exec(stdout?.toString() ?? '')?.[1] ?? 0);
  }

  async stats(): Promise<NetworkStats> {
    // The format of native/bad-network.c.
    return JSON.parse(await this.#command('stats')) as NetworkStats;
  }

  async close(): Promise<void> {
    const ended = once(this.#child, 'exit');
    this.#child.stdin?.end();
    await ended;
  }

  address(index: number): string {
    return `${this.#prefix}.${index + 1}`;
  }

  /** The start of a command line that runs in a member's namespace. */
  enter(index: number): string[] {
    return ['nsenter', `--net=${this.#namespaces[index]}`];
  }

  #pairs(): [Side, Side][] {
    const sides: Side[] = ['clients', ...this.#namespaces.keys()];
    return sides.flatMap((from) =>
      sides.filter((to) => to !== from).map((to): [Side, Side] => [from, to]),
    );
  }

  async #command(line: string): Promise<string> {
    this.#child.stdin?.write(`${line}\n`);
    const { value, done } = await this.#responses.next();
    if (done === true) throw new Error(`the network ended over: ${line}`);
    return value;
  }
}

function portOf(side: Side): number {
  return side === 'clients' ? 0 : side + 1;
}

/** Returns the first three bytes of a network in which this machine has no address or route. */
function freePrefix(): string {
  const addresses = Object.values(networkInterfaces()).flatMap((list) => list ?? []);
  const routes = readFileSync('/proc/net/route', 'utf8').split('\n').slice(1);
  const first = Math.floor(Math.random() * NETWORKS);
  for (let index = 0; index < NETWORKS; index++) {
    const third = (first + index) % NETWORKS;
    const number = ((10 << 24) | (250 << 16) | (third << 8)) >>> 0;
    const isUsed =
      addresses.some(({ address }) => address.startsWith(`10.250.${third}.`)) ||
      routes.some((line) => covers(line, number));
    if (!isUsed) return `10.250.${third}`;
  }
  throw new Error('no free network below 10.250.0.0/16');
}

/** `line` is from /proc/net/route, which shows addresses as little-endian hexadecimal words. */
function covers(line: string, network: number): boolean {
  const [, destination, , , , , , mask] = line.split('\t');
  if (destination === undefined || mask === undefined || Number.parseInt(mask, 16) === 0)
    return false;
  const word = (hex: string): number => Buffer.from(hex, 'hex').readUInt32LE();
  return (network & word(mask)) >>> 0 === word(destination);
}
