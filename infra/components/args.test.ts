// The component's arguments match the configuration schema.
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { ARGS, argsText } from './args-text.ts';

const text = readFileSync(ARGS, 'utf8');

test('args.ts is what npm run generate writes', async () => {
  expect(text).toBe(await argsText());
});

test('each argument is documented and optional', () => {
  const properties = text.match(/^ {2}\w+\??: .*;$/gm)!;
  expect(properties.length).toBeGreaterThan(100);
  expect(text.match(/^.* \*\/\n {2}\w+\?: .*;$/gm)).toHaveLength(properties.length);
  expect(text).not.toMatch(/\/\*\* +\*\//);
});

test('arguments that determine which resources exist are plain values', () => {
  const plain = text.match(/(?<=^ {2})\w+(?=\?: (?!Input<|\w+Args;).*;$)/gm)!;
  expect(new Set(plain)).toEqual(
    new Set([
      'stopped',
      ...[
        'name',
        'clients',
        'mode',
        'issuer',
        'issuerName',
        'issuerKind',
        'issuerGroup',
        'enabled',
        'kind',
      ],
      ...['verify', 'existingClaim', 'ephemeral', 'continuous', 'scrapedOtherwise'],
      ...['defaultDeny', 'generation', 'startEmpty'],
    ]),
  );
  expect(text).not.toMatch(/enabled\?: Input/);
  expect(text).toContain('  bucket?: Input<string>;');
});

test('enums export their released names', async () => {
  const { ServerSideEncryption, ServiceType, TlsIssuer, TolerationOperator } =
    await import('./index.ts');
  expect(ServiceType.clusterIP).toBe('ClusterIP');
  expect(TlsIssuer.certManager).toBe('cert-manager');
  expect(ServerSideEncryption).toEqual({ none: 'none', aes256: 'AES256', kms: 'aws:kms' });
  expect(TolerationOperator.lessThan).toBe('Lt');
});
