// Members and the command line in a mount namespace whose resolv.conf names the test's name server.
import { spawnSync } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import {
  extension,
  issue,
} from '../../../node/src/foundation/platform/testing/certificate-issuer.ts';
import { DnsServer } from '../../../node/src/foundation/platform/testing/dns-server.ts';
import { freePorts } from '../../../node/src/foundation/platform/testing/ports.ts';
import { Background, run } from '../../support/process.ts';
import { BINARY } from '../../support/binary.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';

const canMount =
  spawnSync('unshare', ['-m', 'mount', '--bind', '/etc/hosts', '/etc/hosts']).status === 0;
if (!canMount) console.warn(`skipped: the DNS tests need root, for a mount namespace and port 53`);

let directory: string;
let dns: DnsServer;
let members: Background[];

const write = (name: string, text: string): void => writeFileSync(join(directory, name), text);

/** Arguments of unshare. */
function inNamespace(...args: string[]): string[] {
  const mounts =
    'for f in resolv.conf hosts nsswitch.conf; do mount --bind $f /etc/$f || exit; done';
  return ['-m', 'sh', '-c', `${mounts}; exec "$@"`, 'sh', BINARY, ...args];
}

/** Starts members n0 and n1, and returns their client ports. */
async function startTwo(scheme: string, peerPorts: number[], flags: string[]): Promise<number[]> {
  const clientPorts = await freePorts(2);
  members = clientPorts.map((port, index) => {
    dns.zone.set(`n${index}.db.lab.test`, { a: ['127.0.0.1'] });
    const args = inNamespace(
      `--name=n${index}`,
      `--listen-client-urls=http://127.0.0.1:${port}`,
      `--advertise-client-urls=http://127.0.0.1:${port}`,
      `--listen-peer-urls=${scheme}://127.0.0.1:${peerPorts[index]}`,
      `--initial-advertise-peer-urls=${scheme}://n${index}.db.lab.test:${peerPorts[index]}`,
      ...flags,
    );
    return new Background('unshare', args, { cwd: directory });
  });
  return clientPorts;
}

async function untilReady(ports: readonly number[]): Promise<void> {
  for (const port of ports)
    await eventually('a quorum', async () => {
      const signal = AbortSignal.timeout(5000);
      return (await fetch(`http://127.0.0.1:${port}/readyz`, { signal })).ok;
    });
}

async function put(...flags: string[]): Promise<void> {
  const args = inNamespace('ctl', '--command-timeout=25s', ...flags, 'put', 'k', 'v');
  expect(await run('unshare', args, { cwd: directory })).toMatchObject({ stdout: 'OK\n' });
}

describe.skipIf(!canMount)('DNS', () => {
  beforeEach(async () => {
    directory = mkdtempSync(join(tmpdir(), 'binnacle-dns-'));
    dns = new DnsServer();
    members = [];
    const address = `127.53.${randomInt(256)}.${randomInt(1, 255)}`;
    await dns.listen(address, 53);
    write('resolv.conf', `nameserver ${address}\nsearch lab.test\noptions timeout:30 attempts:5\n`);
    write('hosts', '');
    write('nsswitch.conf', 'hosts: files dns\n');
  });
  afterEach(async () => {
    await Promise.all(members.map((member) => member.stop('SIGKILL')));
    dns.close();
    rmSync(directory, { recursive: true });
  });

  test('a name that gets no response delays neither the other peers nor a client', async () => {
    const peerPorts = await freePorts(2);
    const dead = ['dead0.lab.test', 'dead1.lab.test', 'dead2.lab.test'];
    for (const name of dead) dns.zone.set(name, { drops: 'all' });
    const live = peerPorts.map((port, index) => `n${index}=http://n${index}.db.lab.test:${port}`);
    const ports = await startTwo('http', peerPorts, [
      `--initial-cluster=dead=http://${dead[0]}:1,${live.join(',')}`,
    ]);
    await untilReady(ports);
    await put(`--endpoints=${dead.map((name) => `${name}:1`).join(',')},n0.db:${ports[0]}`);
  });

  test.each(['PTR record', 'alias'])(
    'members find each other by a short SRV name and accept the second %s of an address',
    async (kind) => {
      const ca = await issue({ name: 'CN=ca', extensions: [extension.ca()] });
      const names = extension.names('dns:slow.lab.test', 'dns:*.db.lab.test');
      const { cert, key } = await issue({ issuer: ca, extensions: [names] });
      write('ca.crt', ca.cert);
      write('peer.pem', cert + key);
      dns.zone.set('slow.lab.test', { drops: 'all' });
      if (kind === 'alias') write('hosts', '127.0.0.1 box n9.db.lab.test\n');
      else dns.zone.set('1.0.0.127.in-addr.arpa', { ptr: ['box.lab.test', 'n9.db.lab.test'] });
      const records = (ports: number[]) => ({
        srv: ports.map((port, index) => ({ name: `n${index}.db.lab.test`, port })),
      });
      const peerPorts = await freePorts(2);
      dns.zone.set('_etcd-server-ssl._tcp.db.lab.test', records(peerPorts));
      const ports = await startTwo('https', peerPorts, [
        '--discovery-srv=db',
        '--peer-cert-file=peer.pem',
        '--peer-key-file=peer.pem',
        '--peer-trusted-ca-file=ca.crt',
      ]);
      await untilReady(ports);
      dns.zone.set('_etcd-client._tcp.db.lab.test', records(ports));
      await put('--discovery-srv=db');
    },
  );
});
