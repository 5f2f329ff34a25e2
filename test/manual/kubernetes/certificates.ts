// The first installation with Helm, and the certificate page.
import assert from 'node:assert/strict';
import { until } from '../../e2e/commands.ts';
import { PASSWORD } from '../../support/manual.ts';
import type { Scenario } from '../reader.ts';
import { Namespace } from './site.ts';

const ROLES = ['server', 'peer', 'client'];

export const installation: Scenario = {
  title: 'install with Helm, and scale',
  blocks: { helm: ['install-with-helm', 'scale-rotate-and-expand'] },
  async run(reader) {
    const db = await Namespace.enter(reader, 'install');
    await reader.follow('install-with-helm');
    await reader.follow('scale-rotate-and-expand');
    await db.untilVoters(5);
    assert.equal(await db.binnacle('ctl', 'get', 'greeting'), 'greeting\nhello');
  },
};

export const certificates: Scenario = {
  title: 'change the TLS mode, and rotate certificates',
  blocks: {
    certificates: [
      'provide-a-login-for-jobs-and-tools',
      'change-the-tls-mode',
      'rotate-the-ca/2',
      'after-a-leak',
      'rotate-only-the-leaf-certificates',
      'retired-cas',
    ],
  },
  async run(reader) {
    const db = await Namespace.enter(reader, 'tls');
    const entry = (name: string) => db.field('secret/binnacle-client-tls', `.data.${name}\\.crt`);
    reader.values['…'] = PASSWORD;
    await reader.follow('provide-a-login-for-jobs-and-tools');
    await Namespace.install(reader, { members: 1, tls: { mode: 'plain', clientGraceSeconds: 1 } });
    await db.binnacle('ctl', 'user', 'add', `root:${PASSWORD}`);
    await db.binnacle('ctl', 'auth', 'enable');
    await db.binnacle('ctl', 'put', '/kept', 'value');

    await reader.follow('change-the-tls-mode');
    await until('mutual TLS', async () =>
      assert.match(
        await db.field('configmap/binnacle-tls', '.data.policy\\.json'),
        /"accept": ?"mutual"/,
      ),
    );
    await db.untilKeys(['/kept']);

    const oldCa = atob(await entry('ca'));
    for (const role of ROLES) {
      const { data } = (await db.get<{ data: object }>('secret', `binnacle-${role}-tls`))!;
      await db.apply({ apiVersion: 'v1', kind: 'Secret', metadata: { name: `own-${role}` }, data });
    }
    const rotation = reader.start('rotate-the-ca/2');
    await until('the new CA', () => assert.match(rotation.log, /the new CA is in use/));
    await reader.follow('after-a-leak');
    await until('the rotation', async () => {
      assert.match(rotation.log, /CA rotation 3\/3/);
      assert.ok(!atob(await entry('ca')).includes(oldCa), 'the old CA is no longer trusted');
    });
    const [ca, leaf] = [await entry('ca'), await entry('tls')];
    await reader.follow('rotate-only-the-leaf-certificates');
    assert.notEqual(await entry('tls'), leaf);
    assert.equal(await entry('ca'), ca);

    const secrets = ROLES.map((role) => `tls.provided.${role}Secret=own-${role}`).join();
    await reader.type(
      `helm upgrade binnacle helm/binnacle --reset-then-reuse-values --set tls.issuer=provided,tls.caGeneration=1,tls.certificateGeneration=1,${secrets}`,
    );
    await until('the error', async () => {
      const log = await db.try([
        'logs',
        '--ignore-errors',
        '-l',
        'app.kubernetes.io/instance=binnacle',
      ]);
      reader.values['1f0c9a7e'] = /reinstate-ca=(\w+)/.exec(log.stdout)![1]!;
    });
    await reader.follow('retired-cas');
    await until('the old CA', async () => assert.equal(atob(await entry('ca')), oldCa));
    await db.untilKeys(['/kept']);
  },
};
