// Whatever command line etcd 3.5, 3.6 or 3.7 starts with, Binnacle accepts. Binnacle parses every
// case, and etcd is started only with those that it rejects.
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { collectFlags } from '../../../node/src/store/server-flags/collect-flags.ts';
import { FLAG_SPECS } from '../../../node/src/store/server-flags/flag-specs.ts';
import { FORMER_FLAGS } from '../../../node/src/store/server-flags/former-flags.ts';
import { freePorts } from '../../../node/src/foundation/platform/testing/ports.ts';
import { COMBINATIONS, spellingsOf } from './flag-spellings.ts';
import { ETCD, NOT_BUILT } from './mixed-cluster.ts';
import { logOfStart } from './start-etcd.ts';
import { buildConfig } from '../../../node/src/store/server-flags/build-config.ts';

const KINDS = new Map([...FLAG_SPECS, ...FORMER_FLAGS].map(({ name, kind }) => [name, kind]));

/** Binnacle's error, or undefined if it accepts the command line. */
function rejectionOf(argv: readonly string[]): string | undefined {
  try {
    buildConfig(collectFlags({ argv, environment: {} }));
    return undefined;
  } catch (error) {
    return String(error);
  }
}

function commandLine(args: readonly string[], [client, peer, other]: readonly number[]): string[] {
  const [clientUrl, peerUrl] = [client, peer].map((port) => `http://127.0.0.1:${port}`);
  return [
    ...['--name=a', '--unsafe-no-fsync', '--heartbeat-interval=2', '--election-timeout=100'],
    ...[`--listen-client-urls=${clientUrl}`, `--advertise-client-urls=${clientUrl}`],
    ...[`--listen-peer-urls=${peerUrl}`, `--initial-advertise-peer-urls=${peerUrl}`],
    ...args.map((argument) => argument.replaceAll('PORT', String(other))),
  ];
}

/** Whether etcd gets as far as serving a write. */
async function works(etcd: string, args: readonly string[]): Promise<boolean> {
  const ports = await freePorts(3);
  const clientPort = args.join().includes('listen-client-urls') ? undefined : ports[0];
  return (await logOfStart(etcd, { argv: commandLine(args, ports), clientPort })) !== undefined;
}

async function flagsOf(etcd: string): Promise<string[]> {
  const { stdout, stderr } = await promisify(execFile)(etcd, ['--help']);
  return [...(stdout + stderr).matchAll(/^ +--([a-z0-9-]+)/gm)].map(([, name]) => name!);
}

test.for(['3.5', '3.6', '3.7'] as const)(
  'every flag of etcd %s is accepted, in every spelling',
  { timeout: 600_000 },
  async (version, { skip }) => {
    const etcd = ETCD[version] ?? skip(NOT_BUILT);
    const names = await flagsOf(etcd);
    expect(names.length).toBeGreaterThan(80);
    expect(names.filter((name) => !KINDS.has(name))).toEqual([]);
    expect(await works(etcd, [])).toBe(true);
    const cases = names.flatMap((name) =>
      spellingsOf(name, KINDS.get(name)!).map((value) => [`--${name}=${value}`]),
    );
    const differences: string[] = [];
    for (const args of [...cases, ...COMBINATIONS]) {
      const rejection = rejectionOf(commandLine(args, [1, 2, 3]));
      if (rejection !== undefined && (await works(etcd, args)))
        differences.push(`${args.join(' ')}: ${rejection}`);
    }
    expect(differences).toEqual([]);
  },
);
