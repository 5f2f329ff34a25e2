// Edge cases of the planner that the simulation rarely reaches.
import { generateKeyPairSync } from 'node:crypto';
import { beforeEach, expect, it } from 'vitest';
import { CONFIG_MAPS, SECRETS, type Secret } from '../kubernetes/index.ts';
import { act } from './secrets/act.ts';
import { readableCertificates } from './certificates.ts';
import { ROLES } from './names.ts';
import { testKit } from '../cluster-config/testing/kit.ts';
import { DAY_MS, GRACE_MS, Planner, kinds } from './testing/planner.ts';

let planner: Planner;

beforeEach(() => {
  planner = new Planner();
});

const policyOf = (): string | undefined =>
  planner.api.peek(CONFIG_MAPS, 'binnacle-tls')?.data?.['policy.json'];

it('installs in the order in which members may start', async () => {
  expect(kinds(await planner.untilDone(testKit()))).toEqual([
    'create-authority',
    'write-leaf server',
    'write-leaf peer',
    'write-leaf client',
    'set-policy',
    'copy-ca',
  ]);
  expect(policyOf()).toBe('{"accept":"mutual","advertise":"https"}\n');
  const secret = planner.api.peek(SECRETS, 'binnacle-server-tls');
  expect(secret).toMatchObject({
    type: 'kubernetes.io/tls',
    metadata: { labels: { 'app.kubernetes.io/managed-by': 'binnacle' } },
  });
  expect(Object.keys(secret?.data ?? {}).sort()).toEqual(['ca.crt', 'tls.crt', 'tls.key']);
});

it('issues no certificates when TLS is off', async () => {
  expect(kinds(await planner.untilDone(testKit({ mode: 'plain' })))).toEqual(['set-policy']);
});

it('waits for a member that is down only after a change', async () => {
  await planner.untilDone(testKit());
  expect((await planner.look(testKit()))[0].gate?.onlyServing).toBe(true);
  const [{ gate }] = await planner.look(testKit(), true);
  expect(gate?.onlyServing).toBe(false);
  expect(gate?.trusts?.server.length).toBe(1);
  expect(gate?.leaves?.server).toMatch(/^[0-9a-f]{64}$/);
});

it.each([
  ['mutual', ['binnacle-tls']],
  ['mutual', ['binnacle-tls', 'binnacle-tls-copy']],
  ['server', ['binnacle-tls', 'binnacle-tls-copy']],
] as const)('never accepts plaintext in %s mode after %j was deleted', async (mode, names) => {
  await planner.untilDone(testKit({ mode }));
  planner.bootstrap();
  for (const name of names) planner.api.remove(CONFIG_MAPS, name);
  expect(await planner.untilDone(testKit({ mode }))).toMatchObject([{ policy: { accept: mode } }]);
});

it('restores the policy before it replaces a CA that was lost with it', async () => {
  await planner.untilDone(testKit());
  planner.bootstrap();
  planner.api.remove(CONFIG_MAPS, 'binnacle-tls');
  planner.api.remove(SECRETS, 'binnacle-ca');
  const actions = kinds(await planner.untilDone(testKit()));
  expect(actions.slice(0, 2)).toEqual(['set-policy', 'create-next-authority']);
});

it('migrates trust to a new CA when the old key is lost', async () => {
  await planner.untilDone(testKit());
  planner.bootstrap();
  planner.change('binnacle-ca', { 'tls.key': 'nonsense' });
  const [{ action }] = await planner.look(testKit());
  expect(action).toMatchObject({
    kind: 'create-next-authority',
    reason: expect.stringContaining('key is missing'),
  });
  expect(kinds(await planner.untilDone(testKit()))).toEqual([
    'create-next-authority',
    'begin-rotation',
    'link-ca',
    ...ROLES.map((role) => `write-bundle ${role}`),
    'activate-ca',
    'switch-authority',
    ...['write-leaf server', 'copy-ca', 'write-leaf peer', 'write-leaf client'],
    'announce-old-ca',
    'end-rotation',
    ...ROLES.map((role) => `write-bundle ${role}`),
    'set-policy',
  ]);
});

it('migrates trust from a CA with another key type, as cert-manager may have left', async () => {
  await planner.untilDone(testKit());
  planner.bootstrap();
  const { privateKey, publicKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  const x509 = await import('@peculiar/x509');
  const algorithm = { name: 'RSASSA-PKCS1-v1_5', hash: 'SHA-256' };
  const certificate = await x509.X509CertificateGenerator.create(
    {
      subject: 'CN=foreign CA',
      issuer: 'CN=foreign CA',
      notBefore: new Date(planner.nowMs - DAY_MS),
      notAfter: new Date(planner.nowMs + 900 * DAY_MS),
      signingAlgorithm: algorithm,
      publicKey: publicKey.toCryptoKey(algorithm, true, ['verify']),
      signingKey: privateKey.toCryptoKey(algorithm, true, ['sign']),
      extensions: [new x509.BasicConstraintsExtension(true)],
    },
    crypto,
  );
  planner.change('binnacle-ca', {
    'tls.crt': certificate.toString('pem'),
    'tls.key': privateKey.export({ type: 'pkcs8', format: 'pem' }).toString(),
  });
  const actions = kinds(await planner.untilDone(testKit()));
  expect(actions.filter((kind) => !kind.includes(' '))).toEqual([
    'create-next-authority',
    'begin-rotation',
    'link-ca',
    'activate-ca',
    'switch-authority',
    'copy-ca',
    'announce-old-ca',
    'end-rotation',
    'set-policy',
  ]);
});

it('does not drop the CA in use when an older R-ca is restored', async () => {
  await planner.untilDone(testKit());
  planner.bootstrap();
  const older = planner.api.peek(SECRETS, 'binnacle-ca') as Secret; // just made
  await planner.untilDone(testKit({ caGeneration: 2 }));
  planner.api.put(SECRETS, older);
  const [{ action }] = await planner.look(testKit({ caGeneration: 2 }));
  expect(action).toMatchObject({ kind: 'create-next-authority', generation: 2 });
  expect(
    kinds(await planner.untilDone(testKit({ caGeneration: 2 }))).filter(isBeginning).length,
  ).toBe(1);
});

it('an untrusted CA only replaces certificates that are already unusable', async () => {
  await planner.untilDone(testKit());
  planner.bootstrap();
  planner.nowMs += 250 * DAY_MS; // leaves are due
  planner.change('binnacle-ca', { 'tls.key': '' });
  planner.api.remove(SECRETS, 'binnacle-client-tls');
  const actions = kinds(await planner.untilDone(testKit()));
  const widening = actions.slice(0, actions.indexOf('activate-ca'));
  // Server and peer are due, but still good.
  expect(widening).toEqual([
    'create-next-authority',
    'begin-rotation',
    'link-ca',
    'write-bundle server',
    'write-bundle peer',
    'write-leaf client',
  ]);
});

it('acts only on an increase of caGeneration, and treats several increments as one', async () => {
  await planner.untilDone(testKit());
  expect(
    kinds(await planner.untilDone(testKit({ caGeneration: 4 }))).filter(isBeginning).length,
  ).toBe(1);
  expect(await planner.untilDone(testKit({ caGeneration: 2 }))).toEqual([]);
  expect(
    kinds(await planner.untilDone(testKit({ caGeneration: 5 }))).filter(isBeginning).length,
  ).toBe(1);
});

const isBeginning = (kind: string): boolean => kind === 'begin-rotation';

it('rotates a CA in the last third of its validity, and renews leaves before that', async () => {
  const kit = testKit({ caLifetimeDays: 900 });
  await planner.untilDone(kit);
  planner.nowMs += 250 * DAY_MS;
  expect(kinds(await planner.untilDone(kit))).toEqual(ROLES.map((role) => `write-leaf ${role}`));
  planner.nowMs += 351 * DAY_MS;
  const actions = await planner.untilDone(kit);
  const begins = actions.filter((one) => one.kind === 'create-next-authority');
  expect(begins).toMatchObject([{ reason: 'the CA is in the last third of its lifetime' }]);
  // An automatic rotation does not count as the next requested one.
  const requested = await planner.untilDone({ ...kit, tls: { ...kit.tls, caGeneration: 2 } });
  expect(kinds(requested).filter(isBeginning).length).toBe(1);
});

it('counts the clients’ grace period from the write', async () => {
  const kit = testKit({ caGeneration: 2 });
  await planner.untilDone(testKit());
  planner.bootstrap();
  for (let i = 0; i < 12; i++) {
    const [{ action }, snapshot] = await planner.look(kit);
    await act({ api: planner.api, kit, snapshot, now: new Date(planner.nowMs) }, action);
    planner.nowMs += 1000;
  }
  const [step] = await planner.look(kit);
  expect(step.action.kind).toBe('announce-old-ca');
  expect(step.notBefore).toEqual(new Date(planner.nowMs - 1000 + GRACE_MS));
  expect(step.gate?.trusts?.peer.length).toBe(2);
});

it.each([
  ['both CAs', 90],
  ['only the next CA', 3650],
])('issues valid certificates if %s expired at any step of a rotation', async (_, firstDays) => {
  const lifetimes = { caLifetimeDays: 90, certificateLifetimeDays: 30 };
  const kit = testKit({ ...lifetimes, caGeneration: 2 });
  for (let steps = 1, isOver = false; !isOver; steps++) {
    planner = new Planner();
    await planner.untilDone(testKit({ ...lifetimes, caLifetimeDays: firstDays }));
    planner.bootstrap();
    for (let step = 0; step < steps && !isOver; step++) {
      const [{ action }, snapshot] = await planner.look(kit);
      isOver = action.kind === 'done';
      if (!isOver) await act({ api: planner.api, kit, snapshot, now: planner.now }, action);
    }
    planner.nowMs += 100 * DAY_MS;
    await planner.untilDone(kit);
    expect(await planner.next(kit), `after ${steps} steps`).toBe('done');
    for (const role of ROLES) {
      const entry = (key: string) =>
        readableCertificates(planner.entry(`binnacle-${role}-tls`, key));
      const [leaf] = entry('tls.crt');
      expect(leaf!.validToDate.getTime()).toBeGreaterThan(planner.nowMs);
      expect(entry('ca.crt').map((ca) => leaf!.verify(ca.publicKey))).toEqual([true]);
    }
  }
});
