import { expect, test } from 'vitest';
import { derivedConfigurations, unusedKeys } from './key-coverage.ts';

const BACKUPS = { backup: { enabled: true } };

test('a boolean, an enum and an integer are set where they change the objects', () => {
  const derived = derivedConfigurations([{}, BACKUPS]);
  expect(derived).toContainEqual({ backup: { enabled: true, verify: false } });
  expect(derived).toContainEqual({ backup: { enabled: true, compression: 'zstd' } });
  expect(derived).toContainEqual({ tls: { caGeneration: 2 } });
  expect(derived).not.toContainEqual({ backup: { compression: 'zstd' } });
});

test('a key stays unused if it changes no configuration, or if its values cannot be derived', () => {
  const unused = unusedKeys(derivedConfigurations([{}]));
  expect(unused).toContain('backup.compression');
  expect(unused).toContain('placement.leaderZones');
  expect(unused).not.toContain('tls.caGeneration');
});
