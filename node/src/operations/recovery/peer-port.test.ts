// A restore verifies the member's certificate, and presents its own.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { TlsOptions } from '../../foundation/client/index.ts';
import { endpoint, httpRoutes, jsonLine } from '../../store/peer/index.ts';
import { tlsOptions } from '../../store/peer/testing/certificates.ts';
import { stopMembers, TestMember } from '../../store/peer/testing/harness.ts';
import { Authority } from '../../foundation/platform/testing/certificates.ts';
import { PEER_ROUTES } from '../../foundation/wire/peer-routes.ts';
import { PeerPort } from './peer-port.ts';

const directory = mkdtempSync(join(tmpdir(), 'peer-port-'));
const members: TestMember[] = [];
let peers: Authority;
let trusted: Required<Pick<TlsOptions, 'caFile' | 'certFile' | 'keyFile'>>;
let foreign: typeof trusted;

async function filesOf(name: string, authority: Authority): Promise<typeof trusted> {
  const { certificate, key } = await authority.issueServer('restore', ['ip:127.0.0.1']);
  const write = (file: string, text: string): string => {
    writeFileSync(join(directory, `${name}-${file}`), text);
    return join(directory, `${name}-${file}`);
  };
  return {
    caFile: write('ca.crt', authority.pem),
    certFile: write('tls.crt', certificate),
    keyFile: write('tls.key', key),
  };
}

beforeAll(async () => {
  peers = await Authority.create('peers');
  trusted = await filesOf('trusted', peers);
  foreign = await filesOf('foreign', await Authority.create('other'));
});
afterAll(async () => {
  await stopMembers(members);
  rmSync(directory, { recursive: true });
});

/** Surveys a member whose certificate has the common name `shop-peer` and this address. */
async function survey(address: string, peer: TlsOptions | undefined, peerName?: string) {
  const pair = await peers.issueServer('shop-peer', [`ip:${address}`]);
  const routes = httpRoutes([endpoint(PEER_ROUTES.survey, () => jsonLine(200, { name: 'm' }))], 1n);
  const member = new TestMember(1n, { tls: tlsOptions({ pair }, peers), routes });
  members.push(member);
  await member.listen('https://127.0.0.1:0');
  const tls = { client: {}, peer };
  const access = { kind: 'endpoints', name: 'shop', endpoints: [], tls } as const;
  return new PeerPort(member.url, 'm', { ...access, ...(peerName && { peerName }) }).survey();
}

test('a member is identified by its address, or by its common name on Kubernetes', async () => {
  expect(await survey('127.0.0.1', trusted)).toEqual({ name: 'm' });
  expect(await survey('127.0.0.2', trusted, 'shop-peer')).toEqual({ name: 'm' });
  await expect(survey('127.0.0.2', trusted)).rejects.toThrow('127.0.0.2, not 127.0.0.1');
  await expect(survey('127.0.0.1', trusted, 'mail-peer')).rejects.toThrow('expected mail-peer');
});

test('both certificates must come from the peer CA', async () => {
  const untrusting = { ...trusted, caFile: foreign.caFile };
  await expect(survey('127.0.0.1', untrusting, 'shop-peer')).rejects.toThrow('certificate');
  await expect(survey('127.0.0.1', { ...foreign, caFile: trusted.caFile })).rejects.toThrow(
    'alert',
  );
  await expect(survey('127.0.0.1', undefined)).rejects.toThrow('set --peer-cert');
});
