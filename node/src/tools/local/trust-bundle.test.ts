import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { clusterSchema } from '../../operations/cluster-config/index.ts';
import { certificatesOf } from '../../foundation/pki/index.ts';
import { Paths } from './paths.ts';
import { ensureCertificates } from './pki.ts';
import { refreshTrust, trustProblem, trustedCaFile } from './trust-bundle.ts';

let directory: string;
let paths: Paths;

const configOf = (name: string, trustBundle = '') =>
  clusterSchema.parse({ name, local: { trustBundle } });
const config = configOf('east', '../west/.binnacle/pki/ca.crt');
const namesIn = (file: string) =>
  certificatesOf(fs.readFileSync(file, 'utf8')).map(({ subject }) => /CN=(\w+)/.exec(subject)?.[1]);

async function create(name: string, wanted = configOf(name)): Promise<Paths> {
  const paths = new Paths(join(directory, name));
  await ensureCertificates({ paths, config: wanted, members: [], exists: false, now: new Date() });
  return paths;
}

beforeEach(async () => {
  directory = fs.mkdtempSync(join(tmpdir(), 'binnacle-trust-'));
  paths = await create('east', config);
});
afterEach(() => fs.rmSync(directory, { recursive: true }));

it('waits for the file, and then trusts its CA without publishing it', async () => {
  expect(trustProblem(paths, config)).toContain('waiting until ../west/');
  const other = await create('west');
  expect([refreshTrust(paths, config), refreshTrust(paths, config)]).toEqual([true, false]);
  expect(trustProblem(paths, config)).toBeUndefined();
  expect(namesIn(trustedCaFile(paths))).toEqual(['east', 'west']);
  expect(namesIn(paths.caFile)).toEqual(['east']);
  expect(trustedCaFile(other)).toBe(other.caFile);
});

it('keeps the CA of a directory that is lost, until the setting is removed', async () => {
  await create('west');
  refreshTrust(paths, config);
  fs.rmSync(join(directory, 'west'), { recursive: true });
  refreshTrust(paths, config);
  expect(namesIn(trustedCaFile(paths))).toEqual(['east', 'west']);
  refreshTrust(paths, configOf('east'));
  expect(namesIn(trustedCaFile(paths))).toEqual(['east']);
});
