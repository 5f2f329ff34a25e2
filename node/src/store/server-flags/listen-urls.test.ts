import { describe, expect, test } from 'vitest';
import { clientAddresses, isSharedWithPlain } from './listen-urls.ts';
import { buildConfig } from './build-config.ts';

describe('client URLs', () => {
  const config = buildConfig(
    new Map([
      [
        'listen-client-urls',
        'http://127.0.0.1:1,https://127.0.0.1:1,http://127.0.0.1:2,https://127.0.0.1:3',
      ],
      ['advertise-client-urls', 'https://127.0.0.1:1'],
      ...[['cert-file', 'c'] as const, ['key-file', 'k'] as const],
    ]),
  );

  test('with the same address share one listener with TLS', () => {
    expect(clientAddresses(config)).toEqual([
      'https://127.0.0.1:1',
      'http://127.0.0.1:2',
      'https://127.0.0.1:3',
    ]);
  });

  test('accept plaintext clients if one of them is http', () => {
    expect(isSharedWithPlain(config, 'https://127.0.0.1:1')).toBe(true);
    expect(isSharedWithPlain(config, 'https://127.0.0.1:3')).toBe(false);
  });
});
