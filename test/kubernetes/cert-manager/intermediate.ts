// An Issuer whose CA is an intermediate, which cert-manager itself issues and renews.
import assert from 'node:assert/strict';
import { eventually } from '../../../node/src/platform/testing/waiting.ts';
import { readableCertificates } from '../../../node/src/reconcile/certificates.ts';
import { repositoryDirectory } from '../../support/paths.ts';
import { attempt } from './application.ts';
import { caIssuer, type ControlPlane } from './control-plane.ts';
import { NAMESPACE, sideIn } from './pods.ts';
import { Release } from './release.ts';
import type { Step } from './scenarios.ts';

const ROOT = 'binnacle-client-tls';

const certificate = (name: string, issuer: string, spec: object) => ({
  apiVersion: 'cert-manager.io/v1',
  kind: 'Certificate',
  metadata: { name },
  spec: { secretName: name, commonName: name, isCA: true, issuerRef: { name: issuer }, ...spec },
});

export async function intermediate(plane: ControlPlane, step: Step): Promise<void> {
  const apply = async (...items: object[]) => {
    await plane.apply(NAMESPACE, ...items);
    await plane.untilIssued(NAMESPACE);
  };
  const side = async (secret: string) => (await sideIn(plane.api, secret))!;
  const chainOf = async (secret: string) =>
    readableCertificates((await side(secret)).pair.certificate);
  await apply(
    { ...caIssuer('self'), spec: { selfSigned: {} } },
    certificate('top', 'self', { duration: '87600h' }),
  );
  await apply(caIssuer('top'), certificate('team', 'top', {}), certificate('sibling', 'top', {}));
  const stranger = certificate('stranger', 'sibling', { isCA: false, commonName: 'root' });
  await apply(caIssuer('team'), caIssuer('sibling'), stranger);
  const tls = { issuer: 'cert-manager', certManager: { issuerName: 'team', keyAlgorithm: 'RSA' } };
  const release = await Release.install(plane, repositoryDirectory, { tls });
  await step('the leaf outlives the intermediate, whose expiry the status shows', async () => {
    const [leaf, ca] = await chainOf('binnacle-peer-tls');
    assert.ok(leaf!.validToDate > ca!.validToDate);
    assert.equal(leaf!.publicKey.asymmetricKeyType, 'rsa');
    assert.ok((await release.reconcile()).includes(`valid until ${ca!.validToDate.toISOString()}`));
  });
  await step('a renewed intermediate reaches every Secret', () =>
    release.withClients([ROOT], async () => {
      await apply(certificate('team', 'top', { duration: '4000h' }));
      await release.reconcile();
      for (const role of ['server', 'peer', 'client'])
        assert.equal(
          String((await chainOf(`binnacle-${role}-tls`))[1]),
          String((await chainOf('team'))[0]),
        );
    }),
  );
  await step("tls.pinIssuer rejects a sibling CA's certificate", () =>
    release.withClients([ROOT], async () => {
      assert.equal(await attempt(await side('stranger')), '');
      await release.upgrade({ tls: { ...tls, pinIssuer: true } });
      await eventually('the rejection', async () => (await attempt(await side('stranger'))) !== '');
    }),
  );
  await Promise.all(release.members.map((member) => member.delete()));
}
