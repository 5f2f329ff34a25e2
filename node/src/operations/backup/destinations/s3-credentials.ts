// The AWS credential chain, with errors that tell why a pod's role was refused.
import { readFile } from 'node:fs/promises';
import { defaultProvider } from '@aws-sdk/credential-provider-node';
import { messageOf } from '../../../foundation/base/index.ts';
import { readText, requestTo, responseTo } from '../../../foundation/platform/http.ts';
import { IdentityError } from './cloud-service.ts';
import type { S3Failure } from './s3-errors.ts';
import type { S3Transport } from './s3-transport.ts';
import { serviceAccountText } from './service-account.ts';

const AGENT_TIMEOUT_MS = 5_000;
const MAX_REASON_BYTES = 64 << 10;
/** The hosts to which the SDK sends the pod's token without TLS. */
const AGENT_HOSTS = /^(localhost|127(\.\d+){3}|169\.254\.170\.23?|\[::1\]|\[fd00:ec2::23\])$/;

type Provider = ReturnType<typeof defaultProvider>;

export function awsCredentials(requestHandler: S3Transport): Provider {
  // STS and SSO are reached like S3. The instance and container metadata services have their own,
  // direct connections.
  const chain = defaultProvider({ clientConfig: { requestHandler }, ignoreCache: true });
  return async (options) => {
    try {
      return await chain(options);
    } catch (error) {
      throw (await refusalOf(error)) ?? error;
    }
  };
}

async function refusalOf(error: unknown): Promise<IdentityError | undefined> {
  const { name, $metadata } = error as S3Failure; // all fields are optional
  const { AWS_ROLE_ARN: role = '', AWS_CONTAINER_CREDENTIALS_FULL_URI: agent } = process.env;
  const account = serviceAccountText(
    process.env['AWS_WEB_IDENTITY_TOKEN_FILE'] ||
      process.env['AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE'],
  );
  if ([400, 401, 403].includes($metadata?.httpStatusCode ?? 0))
    return new IdentityError(
      `AWS refused to issue credentials for the role${role && ` ${role}`}. Check its trust policy, which on Kubernetes must allow ${account}`,
      `${messageOf(error)} (${name})`,
    );
  if (name !== 'CredentialsProviderError') return undefined;
  if (!agent)
    return new IdentityError(
      `no credentials were found: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or on Kubernetes bind ${account} to an IAM role and restart the pod`,
      messageOf(error),
    );
  return new IdentityError(
    `the EKS Pod Identity agent (AWS_CONTAINER_CREDENTIALS_FULL_URI) issued no credentials. Check that it is reachable, the association of ${account}, and the role's trust policy`,
    await agentReason(agent).catch(messageOf),
  );
}

/** The chain discards the agent's response, so the request is repeated. */
async function agentReason(address: string): Promise<string> {
  const url = new URL(address);
  if (url.protocol !== 'https:' && !AGENT_HOSTS.test(url.hostname))
    return `${url.origin} is neither HTTPS nor a local agent`;
  const { AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE: file, AWS_CONTAINER_AUTHORIZATION_TOKEN: token } =
    process.env;
  const authorization = file ? (await readFile(file, 'utf8')).trim() : token;
  const options = { headers: authorization ? { authorization } : {}, timeout: AGENT_TIMEOUT_MS };
  const response = await responseTo(requestTo(url, options).end());
  const body = await readText(response, MAX_REASON_BYTES);
  const { statusCode = 0 } = response;
  // A successful response contains credentials.
  return statusCode < 300 ? 'its response was late or invalid' : `HTTP ${statusCode}: ${body}`;
}
