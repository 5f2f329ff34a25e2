// The entry point as root, and the health check, with real processes.
import { spawnSync } from 'node:child_process';
import { chmodSync, mkdirSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { ensureSelfSigned } from '../../../foundation/pki/self-signed.ts';
import { SILENT_LOGGER } from '../../../foundation/base/index.ts';
import { cluster, PASSWORD } from './testing/cluster.ts';

const PROJECT = join(import.meta.dirname, '../../../../..');
const ENTRY = join(PROJECT, 'images/bitnami/entry.ts');
const HEALTH_CHECK = join(PROJECT, 'images/bitnami/healthcheck.sh');
const USER = 1001;

test.for(['variables', 'a configuration file'])(
  'as root, it serves from directories whose parents are missing, set by %s',
  async (source, { skip }) => {
    const probe = ['-e', `fs.readFileSync(${JSON.stringify(ENTRY)})`];
    if (process.getuid?.() !== 0 || spawnSync(process.execPath, probe, { uid: USER }).status !== 0)
      skip('not run: requires root, and sources that every user can read');
    const { start, directory } = await cluster(1);
    chmodSync(directory, 0o755);
    const [data, wal] = [join(directory, 'a/b/data'), join(directory, 'c/d/wal')];
    const file = join(directory, 'etcd.yaml');
    const urls = ['client', 'peer'].map((side) => `listen-${side}-urls: http://127.0.0.1:0`);
    const advertised = 'advertise-client-urls: http://127.0.0.1:2379';
    writeFileSync(file, [`data-dir: ${data}`, `wal-dir: ${wal}`, ...urls, advertised].join('\n'));
    const variables =
      source === 'variables'
        ? { ETCD_DATA_DIR: data, ETCD_WAL_DIR: wal }
        : { ETCD_CONFIG_FILE: file };
    const umask = process.umask(0o077);
    onTestFinished(() => void process.umask(umask));
    await start(0, { ...PASSWORD, ...variables }, [ENTRY]).ready();
    expect(statSync(data)).toMatchObject({ uid: USER, mode: 0o40700 });
    expect(statSync(dirname(wal)).uid).toBe(USER);
  },
);

test.for(['no TLS', 'auto-TLS', 'a certificate without a CA', 'a certificate and a CA'] as const)(
  'the health check follows the member with %s',
  async (kind) => {
    const { start, directory, urls } = await cluster(1);
    const url = kind === 'no TLS' ? urls[0]! : urls[0]!.replace('http', 'https');
    const options = { hosts: [new URL(url).host], validityYears: 1, forClients: true };
    const made = await ensureSelfSigned(join(directory, 'tls'), options, SILENT_LOGGER);
    const files = { ETCD_CERT_FILE: made.certFile, ETCD_KEY_FILE: made.keyFile };
    const listenFile = join(directory, 'listen');
    writeFileSync(listenFile, `${url}\n`);
    // Without a CA, the password must not be sent to the advertised address.
    const elsewhere = { ETCD_ADVERTISE_CLIENT_URLS: urls[1]!.replace('http', 'https') };
    const tls = {
      'no TLS': {},
      'auto-TLS': { ETCD_AUTO_TLS: 'true' },
      'a certificate without a CA': { ...files, ...elsewhere },
      'a certificate and a CA': { ...files, ETCD_TRUSTED_CA_FILE: made.certFile },
    }[kind];
    const member = start(0, {
      ...PASSWORD,
      ETCD_LISTEN_CLIENT_URLS_FILE: listenFile,
      ETCD_ADVERTISE_CLIENT_URLS: url,
      ...tls,
    });
    const bin = join(directory, 'bin');
    mkdirSync(bin);
    symlinkSync(join(PROJECT, 'node/bin/binnacle'), join(bin, 'etcdctl'));
    const PATH = [bin, dirname(process.execPath), process.env['PATH']].join(':');
    const env = { ...member.env, PATH, ETCDCTL_DIAL_TIMEOUT: '3s' };
    const check = () => spawnSync('bash', [HEALTH_CHECK], { env, encoding: 'utf8' });
    await member.ready();
    expect(check()).toMatchObject({ status: 0 });
    await member.kill();
    expect(check().status).not.toBe(0);
  },
);
