// The steps of each kind of change, with what each waits for.
import { expect, test } from 'vitest';
import type { KitFile, KitTls } from '../cluster-config/index.ts';
import { act } from './secrets/act.ts';
import type { Step } from './step.ts';
import { ISSUER_SETTINGS, OutsideCa } from './testing/issuers.ts';
import { testClient, testKit } from '../cluster-config/testing/kit.ts';
import { DAY_MS, GRACE_MS, Planner, kinds } from './testing/planner.ts';

const PATIENT = { oldCaIdleMinutes: 60, rotateInBackground: true };
const { provided } = ISSUER_SETTINGS;

/** `gate`: the members confirm first. `grace`: clients get the time to load the last write. */
function lineOf({ action, gate, notBefore, clients, inBackground, notice }: Step, nowMs: number) {
  const waits = [
    gate && 'gate',
    notBefore && (notBefore.getTime() > nowMs ? 'grace' : 'no grace left'),
    inBackground && 'in the background',
    clients && `idle for ${clients.idleMs / 60_000} min`,
    notice && 'restart notice',
  ].filter(Boolean);
  const details = [
    action.kind === 'set-policy' && `${action.policy.accept}/${action.policy.advertise}`,
    action.kind === 'announce-old-ca' && action.trust.signers.find((one) => one.clients)?.clients,
    'links' in action && action.links !== '' && 'with a link',
  ].filter(Boolean);
  const step = [...kinds([action]), ...details].join(' ');
  return waits.length === 0 ? step : `${step}: ${waits.join(', ')}`;
}

async function install(tls: Partial<KitTls>) {
  const planner = new Planner();
  const kit = testKit(tls);
  const outside = new OutsideCa({ api: planner.api, kit, now: planner.now });
  if (kit.tls.provided) await outside.replace();
  await planner.untilDone(kit);
  planner.bootstrap();
  planner.nowMs += DAY_MS;

  /** Takes the steps, up to and including one of the kind `last`. */
  async function steps(wanted: KitFile, last = 'done'): Promise<string[]> {
    const lines: string[] = [];
    while (lines.length < 50) {
      const [step, snapshot] = await planner.look(wanted);
      const { action } = step;
      lines.push(lineOf(step, planner.nowMs));
      if (['done', 'fail', 'wait'].includes(action.kind)) break;
      if (step.notBefore) planner.nowMs += GRACE_MS;
      await act({ api: planner.api, kit: wanted, snapshot, now: planner.now }, action);
      if (action.kind === last) break;
    }
    return lines;
  }
  return { planner, outside, steps };
}

const stagesOf = (lines: string[]) => lines.filter((line) => /^(activate|announce|end)/.test(line));

test('the built-in CA signs its successor, so only the removal waits for clients', async () => {
  const { steps } = await install(PATIENT);
  expect(await steps(testKit({ ...PATIENT, caGeneration: 2 }))).toEqual([
    'create-next-authority',
    'begin-rotation',
    'link-ca',
    'write-bundle server',
    'write-bundle peer',
    'write-bundle client',
    'activate-ca: gate',
    'switch-authority',
    'write-leaf server with a link',
    'copy-ca',
    'write-leaf peer',
    'write-leaf client',
    'announce-old-ca reconnect: gate, grace, in the background',
    'end-rotation: gate, idle for 60 min',
    'write-bundle server with a link',
    'write-bundle peer',
    'write-bundle client',
    'set-policy mutual/https',
    'done: gate',
  ]);
});

test('a CA of the user needs a grace period before it signs, and a restart of clients', async () => {
  const { outside, steps } = await install({ ...provided, ...PATIENT });
  await outside.replace();
  expect(await steps(testKit({ ...provided, ...PATIENT }))).toEqual([
    'begin-rotation',
    'write-bundle server',
    'write-bundle peer',
    'write-bundle client',
    'activate-ca: gate, grace, restart notice',
    'write-leaf server',
    'write-leaf peer',
    'write-leaf client',
    'announce-old-ca report: gate, grace, restart notice',
    'end-rotation: gate, idle for 60 min, restart notice',
    'write-bundle server',
    'write-bundle peer',
    'write-bundle client',
    'set-policy mutual/https',
    'done: gate',
  ]);
});

test('after a leak, clients of the built-in CA only get the time to reconnect', async () => {
  const { steps } = await install({});
  const kit = testKit({ ...PATIENT, oldCaIdleMinutes: 0, caGeneration: 2 });
  expect(stagesOf(await steps(kit))).toEqual([
    'activate-ca: gate',
    'announce-old-ca reconnect: gate, grace',
    'end-rotation: gate, idle for 0 min',
  ]);
});

test('and so do those of a CA of the user', async () => {
  const { outside, steps } = await install(provided);
  await outside.replace();
  expect(stagesOf(await steps(testKit(provided)))).toEqual([
    'activate-ca: gate, grace, restart notice',
    'announce-old-ca reconnect: gate, grace, restart notice',
    'end-rotation: gate, idle for 0 min, restart notice',
  ]);
});

test('without rotateInBackground, the deployment waits for the grace period', async () => {
  const { steps } = await install({});
  const kit = testKit({ oldCaIdleMinutes: 60, caGeneration: 2 });
  expect(stagesOf(await steps(kit))).toEqual([
    'activate-ca: gate',
    'announce-old-ca reconnect: gate, grace',
    'end-rotation: gate, idle for 60 min',
  ]);
});

test('without client certificates, no client delays the removal', async () => {
  const { steps } = await install({ mode: 'server' });
  const kit = testKit({ ...PATIENT, mode: 'server', caGeneration: 2 });
  expect(stagesOf(await steps(kit))).toEqual(['activate-ca: gate', 'end-rotation: gate']);
});

test('an automatic rotation waits for clients that connect only daily', async () => {
  const { planner, steps } = await install({});
  planner.nowMs += 3000 * DAY_MS;
  expect(stagesOf(await steps(testKit()))).toEqual([
    'activate-ca: gate',
    'announce-old-ca reconnect: gate, grace',
    'end-rotation: gate, idle for 1500 min',
  ]);
});

test('the successor of an expired CA signs at once, and no client can keep the old one', async () => {
  const { planner, steps } = await install({});
  planner.nowMs += 4000 * DAY_MS;
  expect(await steps(testKit(PATIENT))).toEqual([
    'create-next-authority',
    'record-ca',
    'switch-authority',
    'write-leaf server',
    'copy-ca',
    'write-leaf peer',
    'write-leaf client',
    'end-rotation: gate, grace, restart notice',
    'write-bundle server',
    'write-bundle peer',
    'write-bundle client',
    'set-policy mutual/https',
    'done: gate',
  ]);
});

test('a change of the mode waits for the grace period, but not for the old clients', async () => {
  const { steps } = await install({});
  await steps(testKit({ ...PATIENT, caGeneration: 2 }), 'activate-ca');
  const lines = await steps(testKit({ ...PATIENT, caGeneration: 2, mode: 'server' }));
  expect(lines.filter((line) => !line.startsWith('write'))).toEqual([
    'switch-authority',
    'copy-ca',
    'announce-old-ca reconnect: gate, grace',
    'set-policy server/https: gate',
    'end-rotation: gate',
    'set-policy server/https',
    'done: gate',
  ]);
});

test('a CA that was announced as old returns with a rollback', async () => {
  const { outside, steps } = await install({ ...provided, ...PATIENT });
  const kit = testKit({ ...provided, ...PATIENT });
  await outside.replace();
  await steps(kit, 'announce-old-ca');
  await outside.restoreFirst();
  expect(await steps(kit, 'record-ca')).toEqual(['record-ca']);
});

test('a retired CA does not', async () => {
  const { outside, steps } = await install(provided);
  await outside.replace();
  await steps(testKit(provided));
  await outside.restoreFirst();
  expect(await steps(testKit(provided))).toEqual(['fail']);
});

test('clients get a grace period before TLS is turned off', async () => {
  const { steps } = await install({});
  expect(await steps(testKit({ mode: 'plain' }))).toEqual([
    'set-policy both/https: gate',
    'set-policy both/http: gate, no grace left',
    'set-policy plain/http: gate, grace',
    'done: gate',
  ]);
});

test('and before it is advertised, and before it is required', async () => {
  const { steps } = await install({ mode: 'plain' });
  expect(await steps(testKit())).toEqual([
    'create-authority: gate',
    'record-ca: gate',
    'write-leaf server: gate',
    'copy-ca: gate',
    'write-leaf peer: gate',
    'write-leaf client: gate',
    'set-policy both/http: gate',
    'set-policy both/https: gate, grace',
    'set-policy mutual/https: gate, grace',
    'done: gate',
  ]);
});

test('a CA that no member uses is replaced without a grace period', async () => {
  const { steps } = await install({});
  await steps(testKit({ mode: 'plain' }));
  const lines = await steps(testKit({ ...PATIENT, caGeneration: 2 }), 'set-policy');
  expect(lines.filter((line) => !line.startsWith('write'))).toEqual([
    'create-next-authority: gate',
    'record-ca: gate',
    'switch-authority: gate',
    'link-ca: gate',
    'copy-ca: gate',
    'end-rotation: gate',
    'set-policy plain/http',
  ]);
});

test('declared clients get their grace period once they have certificates', async () => {
  const { steps } = await install({ mode: 'server' });
  const clients = [testClient({ name: 'shop' })];
  expect(await steps({ ...testKit(), clients })).toEqual([
    'set-policy mutual/https: gate, no grace left',
    'done: gate',
  ]);
});

test('without declared clients, requiring certificates waits only for the members', async () => {
  const { steps } = await install({ mode: 'server' });
  expect(await steps(testKit())).toEqual(['set-policy mutual/https: gate', 'done: gate']);
});

test('declared clients delay no other change of the mode', async () => {
  const clients = [testClient({ name: 'shop' })];
  const server = await install({ mode: 'server' });
  expect(await server.steps({ ...testKit({ mode: 'plain' }), clients }, 'set-policy')).toEqual([
    'set-policy both/https: gate',
  ]);
  const plain = await install({ mode: 'plain' });
  expect(await plain.steps({ ...testKit(), clients })).toContain(
    'set-policy mutual/https: gate, grace',
  );
});

test('plaintext is advertised at once, however new the certificates are', async () => {
  const { steps } = await install({});
  const lines = await steps(testKit({ mode: 'plain', certificateGeneration: 2 }));
  expect(lines).toContain('write-leaf server');
  expect(lines).toContain('set-policy both/http: gate, no grace left');
});

test('members without TLS need not load certificates', async () => {
  const { planner } = await install({ mode: 'plain' });
  const [{ gate }] = await planner.look(testKit({ mode: 'plain' }));
  expect(gate).not.toHaveProperty('leaves');
});
