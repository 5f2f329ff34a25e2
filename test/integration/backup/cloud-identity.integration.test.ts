// Workload identity on each cloud. The token services exist only there, so stubs on loopback stand
// in for them and for the storage.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { getCACertificates, setDefaultCACertificates } from 'node:tls';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test, vi } from 'vitest';
import { openDestination } from '../../../node/src/operations/backup/index.ts';
import {
  makeCertificates,
  type CertificateFiles,
} from '../../../node/src/foundation/platform/testing/certificates.ts';
import { startForwardProxy } from './forward-proxy.ts';
import { startStub } from './http-stub.ts';

const directory = mkdtempSync(join(tmpdir(), 'binnacle-identity-'));
const tokenFile = join(directory, 'token');
const trusted = getCACertificates();
const TOKEN = { access_token: 'issued', token_type: 'Bearer', expires_in: 3_600 };
const CLAIMS = JSON.stringify({ sub: 'system:serviceaccount:west:shop' });
const POD_TOKEN = `header.${Buffer.from(CLAIMS).toString('base64url')}.signature`;
const ACCOUNT = 'the ServiceAccount shop of namespace west';
let tls: CertificateFiles;

function setEnv(variables: Record<string, string | undefined>): void {
  for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value);
}

beforeAll(async () => {
  tls = await makeCertificates(join(directory, 'tls'));
  setDefaultCACertificates([readFileSync(tls.caFile, 'utf8')]);
  writeFileSync(tokenFile, POD_TOKEN);
});

beforeEach(() => {
  for (const name of Object.keys(process.env))
    if (/^(AWS|AZURE|GOOGLE|GCE)_|_proxy$/i.test(name)) vi.stubEnv(name, undefined);
  setEnv({ HOME: directory, NO_PROXY: '', no_proxy: '', AWS_EC2_METADATA_DISABLED: 'true' });
  setEnv({ METADATA_SERVER_DETECTION: 'none', GCE_METADATA_HOST: '127.0.0.1:1' });
});

afterEach(() => void vi.unstubAllEnvs());

afterAll(() => {
  setDefaultCACertificates(trusted);
  rmSync(directory, { recursive: true, force: true });
});

/** A token service that always sends the same response. */
async function issuer(status: number, body: object | string, certificates?: CertificateFiles) {
  const received: string[] = [];
  const stub = await startStub((request, response) => {
    const isDiscovery = request.url?.endsWith('/openid-configuration') === true;
    const base = `${stub.url}/tenant`;
    const endpoints = {
      issuer: base,
      token_endpoint: `${base}/token`,
      authorization_endpoint: base,
      jwks_uri: base,
    };
    const content = isDiscovery ? endpoints : body;
    const isJson = typeof content !== 'string';
    const headers = {
      'metadata-flavor': 'Google',
      'content-type': isJson ? 'application/json' : 'text/plain',
    };
    void text(request).then((sent) => {
      received.push(sent);
      response
        .writeHead(isDiscovery ? 200 : status, headers)
        .end(isJson ? JSON.stringify(content) : content);
    });
  }, certificates);
  return { ...stub, received };
}

/** Lists an empty bucket. Returns the Authorization header that it received, or the error. */
async function listed(url: string): Promise<string> {
  let authorization = '';
  using storage = await startStub((request, response) => {
    authorization = request.headers.authorization ?? '';
    if (url.startsWith('gs:')) return void response.end('{"kind":"storage#objects"}');
    response.setHeader('content-type', 'application/xml');
    response.end(
      '<EnumerationResults ContainerName="backups"><Blobs /><NextMarker /></EnumerationResults>',
    );
  }, tls);
  const destination = await openDestination(`${url}?endpoint=${storage.url}`);
  return await destination
    .prepare()
    .then(() => authorization, String)
    .finally(() => destination.close());
}

describe('AWS', () => {
  test.for([
    { Code: 'AccessDeniedException', Message: 'the role does not trust this pod' },
    '(AccessDeniedException): the role does not trust this pod',
  ])('the reason of the Pod Identity agent is reported: %j', async (body) => {
    using agent = await issuer(400, body);
    setEnv({
      AWS_CONTAINER_CREDENTIALS_FULL_URI: agent.url,
      AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE: tokenFile,
    });
    const failure = await listed('s3://backups');
    expect(failure).toMatch(/Pod Identity agent.*the role does not trust this pod/);
    expect(failure).toContain(ACCOUNT);
    expect(failure).not.toContain('AWS_ACCESS_KEY_ID');
  });

  test('the reason of STS is reported, and not mistaken for a missing S3 permission', async () => {
    const reason = 'Not authorized to perform sts:AssumeRoleWithWebIdentity';
    using sts = await issuer(
      403,
      `<ErrorResponse><Error><Code>AccessDenied</Code><Message>${reason}</Message></Error></ErrorResponse>`,
    );
    const role = 'arn:aws:iam::123456789012:role/backup';
    setEnv({
      AWS_ENDPOINT_URL_STS: sts.url,
      AWS_ROLE_ARN: role,
      AWS_WEB_IDENTITY_TOKEN_FILE: tokenFile,
    });
    const failure = await listed('s3://backups');
    expect(failure).toMatch(new RegExp(`${role}.*trust policy.*${ACCOUNT}.*${reason}`));
    expect(failure).not.toContain('s3:ListBucket');
  });
});

describe('Azure', () => {
  const CONTAINER = 'azure://example/backups';
  /** What the webhook injects. */
  const inject = (authority: string, clientId: string) =>
    setEnv({
      AZURE_AUTHORITY_HOST: authority,
      AZURE_TENANT_ID: 'tenant',
      AZURE_CLIENT_ID: clientId,
      AZURE_FEDERATED_TOKEN_FILE: tokenFile,
    });

  test("the pod's token is exchanged for one that reaches the storage", async () => {
    using entra = await issuer(200, TOKEN, tls);
    inject(entra.url, 'client');
    expect(await listed(CONTAINER)).toBe('Bearer issued');
    expect(entra.received.join()).toContain(`client_assertion=${POD_TOKEN}`);
  });

  test('the reason of Microsoft Entra ID is reported', async () => {
    const reason = 'AADSTS700213: No matching federated identity record found';
    using entra = await issuer(401, { error: 'invalid_client', error_description: reason }, tls);
    inject(entra.url, 'other');
    expect(await listed(CONTAINER)).toMatch(
      new RegExp(`federated credential for ${ACCOUNT}.*${reason}`),
    );
    inject(entra.url, '');
    expect(await listed(CONTAINER)).toContain(`${ACCOUNT} with azure.workload.identity/client-id`);
  });

  test("a node's credentials file can hold a service principal", async () => {
    using entra = await issuer(200, TOKEN, tls);
    const file = join(directory, 'credentials');
    writeFileSync(file, 'AZURE_TENANT_ID=tenant\nAZURE_CLIENT_ID=node\nAZURE_CLIENT_SECRET=pass\n');
    setEnv({
      AZURE_AUTHORITY_HOST: entra.url,
      BINNACLE_AZURE_CREDENTIALS_FILE: file,
      AZURE_TOKEN_CREDENTIALS: 'EnvironmentCredential',
    });
    expect(await listed(CONTAINER)).toBe('Bearer issued');
    expect(entra.received.join()).toContain('client_secret=pass');
  });

  test('without credentials, the error lists the choices', async () => {
    setEnv({ AZURE_TOKEN_CREDENTIALS: 'EnvironmentCredential' });
    expect(await listed(CONTAINER)).toMatch(
      /no Azure credentials were found.*workload identity.*AZURE_STORAGE_KEY/,
    );
  });
});

describe('Google Cloud', () => {
  const onGke = (port: number) =>
    setEnv({ METADATA_SERVER_DETECTION: 'assume-present', GCE_METADATA_HOST: `127.0.0.1:${port}` });

  test('the token of the metadata server reaches the storage', async () => {
    using metadata = await issuer(200, TOKEN);
    onGke(metadata.port);
    expect(await listed('gs://backups')).toBe('Bearer issued');
  });

  test('a CIDR range in NO_PROXY applies, although the SDK does not support it', async () => {
    using metadata = await issuer(200, TOKEN);
    using proxy = await startForwardProxy();
    onGke(metadata.port);
    setEnv({ HTTPS_PROXY: proxy.address, NO_PROXY: '127.0.0.0/8' });
    expect(await listed('gs://backups')).toBe('Bearer issued');
    expect(proxy.receivedBytes()).toBe(0);
    expect(process.env['NO_PROXY']).toContain('169.254.169.254');
  });

  test('the reason of the metadata server is reported', async () => {
    const reason = 'Permission iam.serviceAccounts.getAccessToken denied';
    using metadata = await issuer(
      403,
      `Unable to generate access token; IAM returned 403: ${reason}`,
    );
    onGke(metadata.port);
    expect(await listed('gs://backups')).toMatch(new RegExp(`bind the ServiceAccount.*${reason}`));
  });

  test('a credentials file is used, and a damaged one is not quoted', async () => {
    using sts = await issuer(200, TOKEN);
    const file = join(directory, 'key.json');
    const credentials = {
      type: 'external_account',
      audience: 'pool',
      subject_token_type: 'urn:ietf:params:oauth:token-type:jwt',
      token_url: sts.url,
      credential_source: { file: tokenFile },
    };
    writeFileSync(file, JSON.stringify(credentials));
    setEnv({ GOOGLE_APPLICATION_CREDENTIALS: file });
    expect(await listed('gs://backups')).toBe('Bearer issued');
    writeFileSync(file, 'secret');
    const failure = await listed('gs://backups');
    expect(failure).toContain(file);
    expect(failure).not.toContain('secret');
  });
});
