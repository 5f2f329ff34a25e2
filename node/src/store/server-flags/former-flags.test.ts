import { expect, test } from 'vitest';
import { collectFlags } from './collect-flags.ts';
import { FLAG_BY_NAME } from './flag-specs.ts';
import { FORMER_FLAGS } from './former-flags.ts';
import { buildConfig } from './build-config.ts';

function read(argv: readonly string[], environment: Record<string, string> = {}) {
  const reported: unknown[] = [];
  const values = collectFlags({ argv, environment, onFormerFlag: (...one) => reported.push(one) });
  return { config: buildConfig(values), reported };
}

test('the flags of kubeadm 1.30 to 1.33 are translated and reported', () => {
  const { config, reported } = read([
    '--experimental-initial-corrupt-check=true',
    '--experimental-watch-progress-notify-interval=5s',
  ]);
  expect(config.featureGates.initialCorruptCheck).toBe(true);
  expect(config.watchProgressNotifyIntervalMs).toBe(5_000);
  expect(reported).toEqual([
    ['--experimental-watch-progress-notify-interval', '--watch-progress-notify-interval=5s'],
    ['--experimental-initial-corrupt-check', '--feature-gates=InitialCorruptCheck=true'],
  ]);
});

test('a successor takes precedence, and gates from several sources add up', () => {
  const { config } = read(
    ['--corrupt-check-time=1m', '--feature-gates=InitialCorruptCheck=false'],
    {
      ETCD_EXPERIMENTAL_CORRUPT_CHECK_TIME: '2m',
      ETCD_EXPERIMENTAL_INITIAL_CORRUPT_CHECK: 'true',
      ETCD_EXPERIMENTAL_COMPACT_HASH_CHECK_ENABLED: 'True',
    },
  );
  expect(config).toMatchObject({
    corruptCheckTimeMs: 60_000,
    featureGates: { initialCorruptCheck: false, compactHashCheck: true },
  });
});

test('flags of the v2 API have no effect, unless ignoring them would create a cluster', () => {
  expect(read(['--proxy=off'], { ETCD_ENABLE_V2: 'true' }).reported).toEqual([
    ['--proxy', undefined],
    ['--enable-v2', undefined],
  ]);
  expect(() => read(['--proxy=on'])).toThrow('--proxy=on is not supported');
  expect(read(['--discovery=https://discovery.test/token']).config.forbidBootstrap).toBe(true);
});

test('every successor is a current flag', () => {
  const flags = FORMER_FLAGS.filter(({ name }) => name !== 'proxy');
  const successors = flags.flatMap(({ translate }) => translate('true')?.[0] ?? []);
  expect(successors.filter((name) => !FLAG_BY_NAME.has(name))).toEqual([]);
  expect(FORMER_FLAGS.filter(({ name }) => FLAG_BY_NAME.has(name))).toEqual([]);
});
