// The first installation with Helm, and the certificate page.
import assert from 'node:assert/strict';
import { until } from '../../e2e/commands.ts';
import { changeTlsMode, replaceCertificates } from '../../e2e/store/operations.ts';
import { PASSWORD } from '../../support/manual.ts';
import { deploying, useDefaults, type OnKubernetes } from './site.ts';

const ROLES = ['server', 'peer', 'client'];

export const installation: OnKubernetes = {
  title: 'install with Helm, and scale',
  blocks: { helm: ['install-with-helm', 'scale-rotate-and-expand'] },
  // For --create-namespace.
  needsAdministrator: true,
  async run(reader, db) {
    await useDefaults(db);
    await db.install({}, { by: () => reader.follow('install-with-helm') });
    await db.change({ members: 5 }, { by: deploying(reader, db, 'scale-rotate-and-expand') });
    assert.equal(await db.exec('ctl', 'get', 'greeting'), 'greeting\nhello');
  },
};

export const certificates: OnKubernetes = {
  title: 'change the TLS mode, and rotate certificates',
  blocks: {
    certificates: [
      'provide-a-login-for-jobs-and-tools',
      'change-the-tls-mode/2',
      'rotate-the-ca/2',
      'after-a-leak/2',
      'rotate-only-the-leaf-certificates/2',
      'rotate-only-the-leaf-certificates/3',
      'retired-cas',
    ],
  },
  async run(reader, db) {
    reader.values['…'] = PASSWORD;
    await db.namespace.requireLabel(false);
    await reader.follow('provide-a-login-for-jobs-and-tools');
    const withAuthentication = async () => {
      await db.installer.deploy();
      await db.exec('ctl', 'user', 'add', `root:${PASSWORD}`);
      await db.exec('ctl', 'auth', 'enable');
    };
    await db.install({ members: 1, tls: { mode: 'plain' } }, { by: withAuthentication });
    await changeTlsMode(db, 'mutual', deploying(reader, db, 'change-the-tls-mode/2'));

    const oldCa = db.secret.entry('ca.crt');
    for (const role of ROLES) {
      const { data } = (await db.namespace.get<{ data: object }>(
        'secret',
        `binnacle-${role}-tls`,
      ))!;
      await db.namespace.add('Secret', `own-${role}`, { data });
    }
    const rotation = reader.start('rotate-the-ca/2');
    await db.step('rotate the CA', { keepsPods: true }, () =>
      until('the new CA', () => assert.match(rotation.log, /the new CA is in use/)),
    );
    db.bystanders.delete(db.oldClient);
    await replaceCertificates(
      db,
      { caGeneration: 3, oldCaIdleMinutes: 0 },
      { by: deploying(reader, db, 'after-a-leak/2') },
    );
    assert.match(rotation.log, /CA rotation 3\/3/);
    const ca = db.secret.entry('ca.crt');
    assert.ok(!ca.includes(oldCa), 'the old CA is still trusted');
    await replaceCertificates(
      db,
      { certificateGeneration: 2 },
      { by: deploying(reader, db, 'rotate-only-the-leaf-certificates/2') },
    );
    await db.step('rotate with the plugin', { keepsPods: true }, () =>
      reader.follow('rotate-only-the-leaf-certificates/3'),
    );
    assert.equal(db.secret.entry('ca.crt'), ca);

    const provided = Object.fromEntries(ROLES.map((role) => [`${role}Secret`, `own-${role}`]));
    await db.configure({
      tls: { issuer: 'provided', caGeneration: 1, certificateGeneration: 1, provided },
    });
    await reader.type('helm upgrade binnacle helm/binnacle -f values.yaml');
    await until('the error', async () => {
      const log = await db.namespace.try([
        'logs',
        '--ignore-errors',
        '-l',
        'app.kubernetes.io/instance=binnacle',
      ]);
      reader.values['1f0c9a7e'] = /reinstate-ca=(\w+)/.exec(log.stdout)![1]!;
    });
    await db.step('reinstate the CA', { keepsPods: true }, async () => {
      await reader.follow('retired-cas');
      await until('the old CA', () => assert.equal(db.secret.entry('ca.crt'), oldCa));
    });
  },
};
