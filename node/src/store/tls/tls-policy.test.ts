import { X509Certificate } from 'node:crypto';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { SILENT_LOGGER, type LogFields } from '../../foundation/base/index.ts';
import { caIdOf } from '../../foundation/pki/pem.ts';
import { ensureSelfSigned } from '../../foundation/pki/self-signed.ts';
import { type TlsPolicy } from '../server-flags/tls-policy.ts';
import { eventually } from '../../foundation/platform/testing/waiting.ts';
import { LiveTls } from './tls-policy.ts';

const PLAIN = { accept: 'plain', advertise: 'http' };
const BOTH = { accept: 'both', advertise: 'http' };
const MUTUAL = { accept: 'mutual', advertise: 'https' };

let directory = '';
let live: LiveTls | undefined;
let lines: { message: string; fields: LogFields | undefined }[] = [];
let changes: string[] = [];
const record = (message: string, fields?: LogFields): void => void lines.push({ message, fields });
const logger = { ...SILENT_LOGGER, info: record, warn: record };

beforeEach(() => {
  directory = fs.mkdtempSync(join(tmpdir(), 'binnacle-live-'));
  lines = [];
  changes = [];
});
afterEach(() => {
  live?.close();
  fs.rmSync(directory, { recursive: true, force: true });
});

function open(): LiveTls {
  live = new LiveTls({ directory, madeBy: 'Job demo', pollIntervalMs: 10 }, logger);
  live.onChange((policy) => void changes.push(policy.accept));
  return live;
}

const write = (policy: object | string, file = 'policy.json'): void =>
  fs.writeFileSync(
    join(directory, file),
    typeof policy === 'string' ? policy : JSON.stringify(policy),
  );

async function fill(side: 'server' | 'peer'): Promise<void> {
  const path = join(directory, side);
  const options = { hosts: ['localhost:1'], validityYears: 1, forClients: true };
  const { certFile, keyFile } = await ensureSelfSigned(path, options, SILENT_LOGGER);
  fs.copyFileSync(certFile, join(path, 'ca.crt'));
  fs.renameSync(certFile, join(path, 'tls.crt'));
  fs.renameSync(keyFile, join(path, 'tls.key'));
}

const pause = (): Promise<void> => new Promise((resolve) => setTimeout(resolve, 80));

test('an existing policy is active immediately, and plain needs no certificates', async () => {
  write(PLAIN);
  const live = open();
  expect(live.current).toEqual(PLAIN);
  expect(live.waitingFor).toBeUndefined();
  expect(await live.waitUntilReady()).toEqual(PLAIN);
});

test('waiting reports what is missing and who creates it, and ends when the last file appears', async () => {
  const live = open();
  let ready: TlsPolicy | undefined;
  const waiting = live.waitUntilReady(logger).then((policy) => (ready = policy));
  expect(live.waitingFor).toBe(`${join(directory, 'policy.json')} (created by Job demo)`);
  expect(lines[0]?.fields?.['missing']).toBe(live.waitingFor);
  write(MUTUAL);
  await eventually(
    'the reload',
    () => live.waitingFor?.includes(join(directory, 'server')) === true,
  );
  await fill('server');
  await eventually(
    'the reload',
    () => live.waitingFor?.includes(join(directory, 'server')) === false,
  );
  expect(live.waitingFor).toContain(join(directory, 'peer'));
  expect(ready).toBeUndefined();
  await fill('peer');
  await waiting;
  expect(ready).toEqual(MUTUAL);
  expect(live.waitingFor).toBeUndefined();
});

test('changes are reported once they are active', async () => {
  write(PLAIN);
  await fill('server');
  await fill('peer');
  const live = open();
  for (const policy of [BOTH, MUTUAL, BOTH, PLAIN]) {
    write(policy);
    await eventually('the reload', () => live.current?.accept === policy.accept);
  }
  write({ ...PLAIN, note: 'means the same' });
  await pause();
  expect(changes).toEqual(['both', 'mutual', 'both', 'plain']);
});

test('a policy waits for its missing certificates while the previous one stays active', async () => {
  write(PLAIN);
  const live = open();
  write(BOTH);
  await eventually('the reload', () =>
    lines.some((line) => String(line.fields?.['error']).startsWith('missing: ')),
  );
  expect(live.current).toEqual(PLAIN);
  await fill('server');
  await fill('peer');
  await eventually('the reload', () => live.current?.accept === 'both');
  expect(changes).toEqual(['both']);
});

test('a partial, invalid or missing file keeps the previous policy, with one warning each', async () => {
  write(PLAIN);
  const live = open();
  const warnings = (): number => lines.filter((one) => one.message.includes('keeping')).length;
  for (const bad of ['{"accept":"bo', '', '{"accept":"on","advertise":"http"}']) {
    const before = warnings();
    write(bad);
    await eventually('the reload', () => warnings() > before);
    await pause();
    expect(warnings()).toBe(before + 1);
    expect(live.current).toEqual(PLAIN);
  }
  const before = warnings();
  fs.rmSync(join(directory, 'policy.json'));
  await eventually('the reload', () => warnings() > before);
  await pause();
  expect(warnings()).toBe(before + 1);
  expect(live.current).toEqual(PLAIN);
  expect(changes).toEqual([]);
});

const hasLogged = (text: string) => () =>
  lines.some(({ fields }) => String(fields?.['error']).includes(text));

test.each([
  ['policy.json', 'policy-copy.json'],
  ['policy-copy.json', 'policy.json'],
])('an old or missing %s opens no port, before or after a restart', async (one, other) => {
  await fill('server');
  await fill('peer');
  write(MUTUAL, other);
  expect(open().current).toEqual(MUTUAL);
  write(PLAIN, one);
  await eventually('the reload', hasLogged('differs'));
  live?.close();
  expect([open().current, changes]).toEqual([MUTUAL, []]);
  write(PLAIN, other);
  await eventually('the reload', () => live?.current?.accept === 'plain');
});

test('certificates that trust a retired CA are not loaded, before or after a restart', async () => {
  const server = join(directory, 'server');
  const old = join(directory, 'old');
  await fill('server');
  await fill('peer');
  const retiredCas = open().server.current?.summary().trust;
  live?.close();
  fs.renameSync(server, old);
  await fill('server');
  write({ ...MUTUAL, retiredCas });
  const before = open().server.current?.summary();
  fs.cpSync(old, server, { recursive: true });
  await eventually('the reload', hasLogged('a rotation has replaced'));
  expect(live?.server.current?.summary()).toEqual(before);
  live?.close();
  expect(open().waitingFor).toContain('the reconciler reissues');
});

test('a retired CA is recognized by its name and key, and only a newer policy reinstates it', async () => {
  await fill('server');
  await fill('peer');
  const ca = new X509Certificate(fs.readFileSync(join(directory, 'server/ca.crt')));
  write({ ...MUTUAL, retiredCas: [caIdOf(ca)] });
  const live = open();
  write(MUTUAL);
  await pause();
  expect(live.waitingFor).toContain('a rotation has replaced');
  write({ ...MUTUAL, reinstatements: 1 });
  expect(await live.waitUntilReady()).toEqual(MUTUAL);
});

test('an empty certificate and key keep the loaded ones, with the new CAs', async () => {
  await fill('server');
  await fill('peer');
  const files = open().server.current!;
  const { leaf } = files.summary();
  for (const name of ['tls.crt', 'tls.key']) write('', `server/${name}`);
  fs.appendFileSync(
    join(directory, 'server/ca.crt'),
    fs.readFileSync(join(directory, 'peer/ca.crt')),
  );
  await eventually('the reload', () => files.summary().trust.length === 2);
  expect(files.summary().leaf).toBe(leaf);
});
