// What operators do with certificates, each while clients open new connections.
import assert from 'node:assert/strict';
import { SECRETS } from '../../../node/src/kubernetes/index.ts';
import {
  createAuthority,
  issueLeaf,
  readAuthority,
  type Pair,
} from '../../../node/src/pki/index.ts';
import { eventually } from '../../../node/src/platform/testing/waiting.ts';
import { base64 } from '../../../node/src/reconcile/act.ts';
import { idOf, readableCertificates } from '../../../node/src/reconcile/certificates.ts';
import { ROLES, wantedLeaves } from '../../../node/src/reconcile/names.ts';
import { testKit } from '../../../node/src/reconcile/testing/kit.ts';
import { repositoryDirectory } from '../../support/paths.ts';
import type { Side } from '../../integration/tls/mounted-directory.ts';
import { attempt } from './application.ts';
import { caIssuer, type ControlPlane } from './control-plane.ts';
import { NAMESPACE, sideIn } from './pods.ts';
import { Release, type Values } from './release.ts';

/** Reports the outcome of a step, and rethrows its error. */
export type Step = (title: string, work: () => Promise<unknown>) => Promise<void>;

const [ROOT, SHOP] = ['binnacle-client-tls', 'binnacle-shop'];
const PROVIDED = { serverSecret: 'my-server', peerSecret: 'my-peer', clientSecret: 'my-client' };
const WAIT_MS = 300_000;
const shop = (credentialGeneration = 1) => ({
  shop: { credentialGeneration, permissions: [{ prefix: '/shop/', access: 'readwrite' }] },
});
const certManager = (tls: object = {}) => ({ issuer: 'cert-manager', ...tls });

const held = async ({ plane }: Release, secret: string): Promise<Side> =>
  (await sideIn(plane.api, secret)) ?? assert.fail(`Secret ${secret} has no certificate`);
const casOf = ({ trust }: Side): string[] => readableCertificates(trust).map(idOf);

async function assertRejected(release: Release, old: Side): Promise<void> {
  const { trust } = await held(release, ROOT);
  await eventually('the rejection', async () => (await attempt({ ...old, trust })) !== '');
}

const untilWorking = (release: Release, secret: string) =>
  eventually(secret, async () => (await attempt(await held(release, secret))) === '', WAIT_MS);

/** `work` must replace the certificates in `secrets` under the same CA. */
function renewing(release: Release, secrets: readonly string[], work: () => Promise<unknown>) {
  return release.withClients([ROOT, SHOP], async () => {
    const before = await Promise.all(secrets.map((secret) => held(release, secret)));
    await work();
    for (const [index, old] of before.entries()) {
      const isNew = async () => (await held(release, secrets[index]!)).pair.key !== old.pair.key;
      await eventually(`a new key in ${secrets[index]}`, isNew, WAIT_MS);
      assert.deepEqual(casOf(await held(release, secrets[index]!)), casOf(old));
    }
  });
}

/** `work` must replace the CA. */
function rotating(release: Release, work: () => Promise<unknown>, secrets = [ROOT, SHOP]) {
  return release.withClients(secrets, async () => {
    const before = await held(release, ROOT);
    await work();
    const cas = casOf(await held(release, ROOT));
    assert.equal(cas.length, 1);
    assert.notDeepEqual(cas, casOf(before));
    await assertRejected(release, before);
  });
}

async function putSecret(plane: ControlPlane, name: string, pair: Pair, ca: string) {
  const data = base64({ 'tls.crt': pair.certificate, 'tls.key': pair.key, 'ca.crt': ca });
  await plane.apply(NAMESPACE, { apiVersion: 'v1', kind: 'Secret', metadata: { name }, data });
}

const newCa = () => createAuthority('CN=Company CA', { lifetimeDays: 900, now: new Date() });

async function provide(plane: ControlPlane): Promise<void> {
  const ca = await newCa();
  const wanted = wantedLeaves({ ...testKit(), namespace: NAMESPACE });
  for (const role of ROLES) {
    const pair = await issueLeaf(await readAuthority(ca), wanted[role], new Date());
    await putSecret(plane, `my-${role}`, pair, ca.certificate);
  }
}

async function withRelease(
  step: Step,
  install: () => Promise<Release>,
  work: (release: Release) => Promise<void>,
): Promise<void> {
  let release!: Release;
  await step('installation', async () => (release = await install()));
  await work(release);
  await step('the documented deletion leaves no key of the release', async () => {
    const left = await release.uninstall();
    assert.deepEqual(
      left.filter((name) => name.startsWith('secret/binnacle')),
      [],
    );
  });
}

/** The CA that the kit asks cert-manager for. */
export function ownCa(plane: ControlPlane, step: Step): Promise<void> {
  const first = { tls: certManager(), clients: shop() };
  const all = [ROOT, SHOP, 'binnacle-server-tls', 'binnacle-peer-tls'];
  return withRelease(
    step,
    () => Release.install(plane, repositoryDirectory, first),
    async (release) => {
      const upgrade = (tls: object) => () => release.upgrade({ tls, clients: shop() });
      const rollBack = () => release.rollBack().then(() => release.reconcile());
      await step('a renewal reaches the members without a job', () =>
        renewing(release, ['binnacle-server-tls'], () => renew(plane, 'binnacle-server-tls')),
      );
      await step('a CA that is renewed with its key is not rotated', () =>
        renewing(release, all, async () => {
          await renew(plane, 'binnacle-ca');
          assert.doesNotMatch(
            await upgrade(certManager({ certificateGeneration: 2 }))(),
            /rotation/,
          );
        }),
      );
      await step('tls.caGeneration', () =>
        rotating(release, upgrade(certManager({ caGeneration: 2 }))),
      );
      await step('its rollback and its retry change nothing', () =>
        release.withClients([ROOT, SHOP], async () => {
          assert.match(await rollBack(), /valid until/);
          assert.match(await upgrade(certManager({ caGeneration: 2 }))(), /valid until/);
        }),
      );
      await step("cert-manager's CA Secret is deleted", () =>
        rotating(release, async () => {
          await plane.api.delete(SECRETS, { namespace: NAMESPACE, name: 'binnacle-ca' });
          await release.reconcile();
        }),
      );
      await step('from cert-manager to the built-in CA', () => rotating(release, upgrade({})));
      await step('a rollback, from the built-in CA to cert-manager', () =>
        rotating(release, rollBack),
      );
      await credentials(release, step);
    },
  );
}

/** What `cmctl renew` does. */
async function renew(plane: ControlPlane, name: string): Promise<void> {
  const value = { type: 'Issuing', status: 'True', reason: 'ManuallyTriggered' };
  const patch = JSON.stringify([{ op: 'add', path: '/status/conditions/-', value }]);
  const target = ['-n', NAMESPACE, 'patch', 'certificate', name, '--subresource=status'];
  await plane.server.kubectl([...target, '--type=json', '-p', patch]);
  await plane.untilIssued(NAMESPACE);
}

async function credentials(release: Release, step: Step): Promise<void> {
  const revoked: Side[] = [];
  const revoking = (work: () => Promise<unknown>) =>
    release.withClients([ROOT], async () => {
      revoked.push(await held(release, SHOP));
      await work();
      await untilWorking(release, SHOP);
      for (const old of revoked) await assertRejected(release, old);
    });
  const raise = () => release.upgrade({ tls: certManager(), clients: shop(2) });
  const rollBack = () => release.rollBack().then(() => release.reconcile());
  await step('credentialGeneration', () => revoking(raise));
  await step('its rollback', () => release.withClients([ROOT, SHOP], rollBack));
  await step('its retry', () => revoking(raise));
  await step('an upgrade without clients, and its rollback', () =>
    revoking(() => release.upgrade({ tls: certManager() }).then(rollBack)),
  );
  await step('tls.caGeneration after these rollbacks', () =>
    rotating(release, () =>
      release.upgrade({ tls: certManager({ caGeneration: 3 }), clients: shop(2) }),
    ),
  );
}

/** The user's Issuer, and the user's Secrets. */
export async function usersCa(plane: ControlPlane, step: Step): Promise<void> {
  const [a, b] = [await newCa(), await newCa()];
  const signWith = (ca: Pair) => putSecret(plane, 'company', ca, ca.certificate);
  await signWith(a);
  await plane.apply(NAMESPACE, caIssuer('company'));
  const first = { tls: certManager({ certManager: { issuerName: 'company' } }), clients: shop() };
  return withRelease(
    step,
    () => Release.install(plane, repositoryDirectory, first),
    async (release) => {
      await step('the Issuer gets another CA', () =>
        rotating(release, () => signWith(b).then(() => release.reconcile())),
      );
      let command: string[] = [];
      await step('its retired CA is rejected', () =>
        release.withClients([ROOT, SHOP], async () => {
          await signWith(a);
          const { code, stderr } = await release.runJob();
          assert.equal(code, 1);
          command =
            /was retired.*run "kubectl ([^"]+)"/s.exec(stderr)?.[1]?.split(/\s+/) ??
            assert.fail(stderr);
        }),
      );
      await step('the command in the error reinstates it', () =>
        rotating(release, () => plane.server.kubectl(command).then(() => release.reconcile())),
      );
      const provided = { tls: { issuer: 'provided', provided: PROVIDED } };
      await step('from cert-manager to provided Secrets', () =>
        rotating(release, () => provide(plane).then(() => release.upgrade(provided)), [ROOT]),
      );
      await step('the provided Secrets get another CA', () =>
        rotating(release, () => provide(plane).then(() => release.reconcile()), [ROOT]),
      );
    },
  );
}

/** The built-in CA, when all its Secrets are replaced by copies from before a rotation. */
export function oldCopies(plane: ControlPlane, step: Step): Promise<void> {
  const values = (caGeneration: number) => ({ tls: { caGeneration }, clients: shop() });
  return withRelease(
    step,
    () => Release.install(plane, repositoryDirectory, values(1)),
    async (release) => {
      const places = ['ca', ...ROLES.map((role) => `${role}-tls`)].map((suffix) => ({
        namespace: NAMESPACE,
        name: `binnacle-${suffix}`,
      }));
      const copies = await Promise.all(places.map((place) => plane.api.get(SECRETS, place)));
      const { trust } = await held(release, ROOT);
      await step('tls.caGeneration', () => rotating(release, () => release.upgrade(values(2))));
      release.retiredCas.push(trust.trim());
      const putBack = async () => {
        for (const [index, place] of places.entries()) {
          const { metadata, data } = copies[index]!;
          const old = { metadata: { annotations: metadata.annotations }, data };
          await plane.api.patch(SECRETS, place, 'merge', old);
        }
        await release.reconcile();
      };
      // A client that loads one of the old copies is rejected, so only the declared client is checked.
      await step('the old copies are put back', () => rotating(release, putBack, [SHOP]));
    },
  );
}

/** A ConfigMap that another controller, such as trust-manager, changes at any time. */
export async function trustBundle(plane: ControlPlane, step: Step): Promise<void> {
  const publish = (pem: string) =>
    plane.apply(NAMESPACE, {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name: 'cas' },
      data: { 'ca.crt': pem },
    });
  const [first, second] = [await newCa(), await newCa()];
  const { client } = wantedLeaves(testKit());
  await publish(first.certificate);
  const values = { tls: { trustBundle: { name: 'cas' } } };
  return withRelease(
    step,
    () => Release.install(plane, repositoryDirectory, values),
    async (release) => {
      const accepts = async (ca: Pair): Promise<boolean> => {
        const pair = await issueLeaf(await readAuthority(ca), client, new Date());
        return (await attempt({ pair, trust: (await held(release, ROOT)).trust })) === '';
      };
      await step('only the CAs of the bundle are trusted, also after it changes', () =>
        release.withClients([ROOT], async () => {
          assert.deepEqual([await accepts(first), await accepts(second)], [true, false]);
          await publish(second.certificate);
          const hasSwitched = async () => (await accepts(second)) && !(await accepts(first));
          await eventually('the new bundle', hasSwitched, WAIT_MS);
        }),
      );
    },
  );
}

/** @param released the checkout of the last release */
export async function upgrades(plane: ControlPlane, step: Step, released: string): Promise<void> {
  await provide(plane);
  const cases: [string, Values, string[]][] = [
    ['cert-manager', { tls: certManager(), clients: shop() }, [ROOT, SHOP]],
    ['provided', { tls: { issuer: 'provided', provided: PROVIDED } }, ['my-client']],
    ['self', { tls: {}, clients: shop() }, [ROOT, SHOP]],
  ];
  for (const [issuer, values, secrets] of cases)
    await withRelease(
      step,
      () => Release.install(plane, released, values),
      (release) =>
        step(`the upgrade with ${issuer} keeps the CA`, () =>
          release.withClients(secrets, async () => {
            const before = casOf(await held(release, secrets[0]!));
            await release.upgradeTo(repositoryDirectory, values);
            assert.deepEqual(casOf(await held(release, ROOT)), before);
            await untilWorking(release, ROOT);
          }),
        ),
    );
}
