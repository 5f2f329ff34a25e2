// Proxy variables and the AWS profile, against a real S3 server. STS and SSO are mocks: they exist
// only at Amazon.
import { createHash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { getCACertificates, setDefaultCACertificates } from 'node:tls';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test, vi } from 'vitest';
import { openDestination } from '../../../node/src/operations/backup/destinations/open-destination.ts';
import { freePorts } from '../../../node/src/foundation/platform/testing/ports.ts';
import {
  makeCertificates,
  type CertificateFiles,
} from '../../../node/src/foundation/platform/testing/certificates.ts';
import { startForwardProxy } from './forward-proxy.ts';
import { BUCKET, CREDENTIALS, startVersitygw, versitygw, type S3Server } from './versitygw.ts';

const REGION = 'eu-north-1';
const { AWS_ACCESS_KEY_ID: KEY_ID, AWS_SECRET_ACCESS_KEY: SECRET } = CREDENTIALS;

if (versitygw === undefined) {
  console.warn(`skipped: versitygw is not there (test/conformance/build-oracles.sh versitygw)`);
}

function setEnv(variables: Record<string, string | undefined>): void {
  for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value);
}

describe.skipIf(versitygw === undefined)('the environment of S3 backups', () => {
  const directory = mkdtempSync(join(tmpdir(), 'binnacle-s3-environment-'));
  const trusted = getCACertificates();
  let servers: Record<'http' | 'https', S3Server>;
  let home: string;
  let tls: CertificateFiles;

  beforeAll(async () => {
    tls = await makeCertificates(join(directory, 'tls'));
    setDefaultCACertificates([readFileSync(tls.caFile, 'utf8')]);
    servers = {
      http: await startVersitygw(join(directory, 'http'), { region: REGION }),
      https: await startVersitygw(join(directory, 'https'), { region: REGION, tls }),
    };
  });

  afterAll(async () => {
    setDefaultCACertificates(trusted);
    await Promise.all(Object.values(servers).map((server) => server.stop()));
    rmSync(directory, { recursive: true, force: true });
  });

  beforeEach(() => {
    for (const name of Object.keys(process.env))
      if (/^AWS_|_proxy$/i.test(name)) vi.stubEnv(name, undefined);
    // The SDK caches its files by path.
    home = mkdtempSync(join(directory, 'home-'));
    mkdirSync(join(home, '.aws/sso/cache'), { recursive: true });
    setEnv({ ...CREDENTIALS, HOME: home, AWS_REGION: REGION, AWS_EC2_METADATA_DISABLED: 'true' });
  });

  afterEach(() => void vi.unstubAllEnvs());

  /** Uploads in parts, and reads it back. */
  async function roundTrip(scheme: 'http' | 'https', bytes = 10, query = ''): Promise<void> {
    const endpoint = `${scheme}://localhost:${servers[scheme].port}`;
    const url = `s3://${BUCKET}/shop?endpoint=${endpoint}&partSizeMiB=5${query}`;
    const destination = await openDestination(url);
    const content = randomBytes(bytes);
    try {
      await destination.prepare();
      await destination.write('data', Readable.from([content]));
      expect((await buffer(destination.read('data', 0))).equals(content)).toBe(true);
    } finally {
      destination.close();
    }
  }

  describe.each([
    ['http', 'HTTP_PROXY'],
    ['https', 'HTTPS_PROXY'],
  ] as const)('an %s endpoint', (scheme, variable) => {
    test(`is reached through ${variable}, also with large parts`, async () => {
      using proxy = await startForwardProxy('backup:p@ss');
      setEnv({ [variable]: `http://backup:p%40ss@${proxy.address}` });
      await roundTrip(scheme, 11 << 20);
      expect(proxy.receivedBytes()).toBeGreaterThan(11 << 20);
    });

    test('is reached directly when NO_PROXY lists it', async () => {
      using proxy = await startForwardProxy();
      setEnv({ [variable]: proxy.address, NO_PROXY: '.svc,localhost' });
      await roundTrip(scheme);
      expect(proxy.receivedBytes()).toBe(0);
    });

    test('reports a rejected proxy password without showing it', async () => {
      using proxy = await startForwardProxy('backup:right');
      setEnv({ [variable]: `http://backup:mistyped@${proxy.address}` });
      const failure = String(await roundTrip(scheme).catch((error: unknown) => error));
      expect(failure).toContain(`through the proxy http://${proxy.address}: the proxy requires`);
      expect(failure).not.toContain('mistyped');
    });
  });

  test('a trusted certificate does not have to be a root', async () => {
    const roots = getCACertificates();
    setDefaultCACertificates([readFileSync(tls.serverCertFile, 'utf8')]);
    try {
      await roundTrip('https');
    } finally {
      setDefaultCACertificates(roots);
    }
  });

  test('an unreachable or invalid proxy is reported, and not bypassed', async () => {
    const [port] = await freePorts(1);
    setEnv({ HTTPS_PROXY: `127.0.0.1:${port}` });
    await expect(roundTrip('https')).rejects.toThrow(/proxy is unreachable.*Check HTTPS_PROXY/);
    setEnv({ HTTPS_PROXY: `socks5://127.0.0.1:${port}` });
    await expect(roundTrip('https')).rejects.toThrow('HTTPS_PROXY is not a valid');
  });

  test('the region comes from the URL, then the variables, then the profile', async () => {
    const config = `[default]\nregion = ${REGION}\n[profile other]\nregion = ap-east-1\n`;
    writeFileSync(join(home, '.aws/config'), config);
    setEnv({ AWS_REGION: undefined });
    await roundTrip('http');

    const keys = `aws_access_key_id = ${KEY_ID}\naws_secret_access_key = ${SECRET}\n`;
    writeFileSync(join(home, 'credentials'), `[other]\n${keys}`);
    setEnv({ AWS_PROFILE: 'other', AWS_SHARED_CREDENTIALS_FILE: join(home, 'credentials') });
    setEnv({ AWS_ACCESS_KEY_ID: undefined, AWS_SECRET_ACCESS_KEY: undefined });
    await expect(roundTrip('http')).rejects.toThrow('the bucket is not in');
    setEnv({ AWS_DEFAULT_REGION: REGION });
    await roundTrip('http');
    setEnv({ AWS_REGION: 'ap-east-1' });
    await roundTrip('http', 10, `&region=${REGION}`);
  });

  /**
   * Runs a backup whose credentials come from a service that responds with `body`.
   * @returns whether it was reached by proxy
   */
  async function isProxied(
    body: string,
    settings: (url: string) => Record<string, string>,
    run = () => roundTrip('https'),
  ) {
    await using service = createServer((_, response) => response.end(body));
    await once(service.listen(0, '127.0.0.1'), 'listening');
    const { port } = service.address() as AddressInfo;
    using proxy = await startForwardProxy();
    setEnv({ AWS_ACCESS_KEY_ID: undefined, AWS_SECRET_ACCESS_KEY: undefined });
    setEnv({ HTTP_PROXY: proxy.address, ...settings(`http://127.0.0.1:${port}`) });
    await run();
    return proxy.ports.has(port);
  }

  const expiresAt = new Date(Date.now() + 86_400_000);

  test('a role for a service account is assumed through the proxy', async () => {
    const credentials = `<AccessKeyId>${KEY_ID}</AccessKeyId><SecretAccessKey>${SECRET}</SecretAccessKey>`;
    const result = `<AssumeRoleWithWebIdentityResult><Credentials>${credentials}</Credentials></AssumeRoleWithWebIdentityResult>`;
    writeFileSync(join(home, 'token'), 'token');
    const body = `<AssumeRoleWithWebIdentityResponse>${result}</AssumeRoleWithWebIdentityResponse>`;
    const settings = (url: string) => ({
      AWS_ENDPOINT_URL_STS: url,
      AWS_ROLE_ARN: 'arn:aws:iam::123456789012:role/backup',
      AWS_WEB_IDENTITY_TOKEN_FILE: join(home, 'token'),
    });
    expect(await isProxied(body, settings)).toBe(true);
  });

  test('SSO credentials are requested through the proxy', async () => {
    const startUrl = 'https://sso.example.com';
    writeFileSync(
      join(home, '.aws/config'),
      `[default]\nsso_start_url = ${startUrl}\nsso_region = ${REGION}\nsso_account_id = 1\nsso_role_name = backup\n`,
    );
    const name = createHash('sha1').update(startUrl).digest('hex');
    const token = JSON.stringify({ accessToken: 'token', expiresAt });
    writeFileSync(join(home, `.aws/sso/cache/${name}.json`), token);
    const roleCredentials = {
      accessKeyId: KEY_ID,
      secretAccessKey: SECRET,
      sessionToken: 'session',
      expiration: expiresAt.getTime(),
    };
    const settings = (url: string) => ({ AWS_ENDPOINT_URL_SSO: url });
    // SSO credentials have a session token, which the S3 server did not issue and may reject.
    const run = () => roundTrip('https').catch(() => undefined);
    expect(await isProxied(JSON.stringify({ roleCredentials }), settings, run)).toBe(true);
  });

  test('the container credentials endpoint is never reached through the proxy', async () => {
    const body = { AccessKeyId: KEY_ID, SecretAccessKey: SECRET, Token: '', Expiration: expiresAt };
    const settings = (url: string) => ({ AWS_CONTAINER_CREDENTIALS_FULL_URI: url });
    expect(await isProxied(JSON.stringify(body), settings)).toBe(false);
  });
});
