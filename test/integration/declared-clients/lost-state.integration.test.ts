// Objects are lost or rolled back, for clients with passwords and with certificates of each issuer.
import { expect, test } from 'vitest';
import { testClient } from '../../../node/src/operations/cluster-config/testing/kit.ts';
import { Installation } from './installation.ts';
import { expectNothingOpens, LOST_STATE_TIMEOUT_MS } from './lost-state.ts';
import { variants } from '../../../node/src/foundation/platform/testing/variants.ts';

test.concurrent.each(
  variants([
    {
      mode: 'mutual',
      issuer: 'self',
      own: ['ca', 'server-tls', 'peer-tls', 'client-tls', 'clients'],
    },
    { mode: 'server', issuer: 'self', own: ['login'] },
    { mode: 'mutual', issuer: 'cert-manager', own: ['client-shop-tls'] },
    { mode: 'mutual', issuer: 'provided', own: [] },
  ]),
)(
  'revoked credentials stay revoked and nothing opens: $mode TLS, issuer $issuer',
  (tls) => expectNothingOpens(tls),
  LOST_STATE_TIMEOUT_MS,
);

test.concurrent(
  'a restore stops if a client is removed after its plan',
  async () => {
    await using cluster = await Installation.start();
    await cluster.deploy({ mode: 'mutual' }, [testClient({ name: 'shop' })]);
    await cluster.reconcile();
    const remove = () => cluster.deploy({}, []).then(() => cluster.reconcile());
    await expect(cluster.restore(await cluster.backUp(), remove)).rejects.toThrow(
      /nothing has changed: .* was changed after the restore was planned/,
    );
  },
  900_000,
);
