// Chooses the credentials for Azure Blob Storage: an account key, a SAS token, or an identity in
// Microsoft Entra ID.
import { parseEnv } from 'node:util';
import type { TokenCredential } from '@azure/identity';
import { StorageSharedKeyCredential } from '@azure/storage-blob';
import { messageOf, misreadIn } from '../../../foundation/base/index.ts';
import { readTextFile } from '../../../foundation/platform/user-files.ts';
import { IdentityError } from './cloud-service.ts';
import { AZURE_CREDENTIALS_FILE } from './credential-variables.ts';
import { serviceAccountText } from './service-account.ts';

type Variables = Readonly<Record<string, string | undefined>>;

export interface AzureLogin {
  readonly credential?: StorageSharedKeyCredential | TokenCredential;
  /** A SAS token with its question mark, or ''. */
  readonly query: string;
}

/**
 * The operator sets the authority, so it need not be confirmed by the public cloud, which may be
 * unreachable.
 */
const OPTIONS = { disableInstanceDiscovery: true };

/** @throws IdentityError */
export async function azureLogin(account: string, endpoint: string): Promise<AzureLogin> {
  const variables = await readVariables();
  const key = variables['AZURE_STORAGE_KEY']?.trim();
  if (key) return { credential: new StorageSharedKeyCredential(account, key), query: '' };
  const token = variables['AZURE_STORAGE_SAS_TOKEN']?.trim();
  if (token) return { query: token.replace(/^\??/, '?') };
  if (!endpoint.startsWith('https:'))
    throw new IdentityError(
      'Microsoft Entra ID tokens are only sent over HTTPS. Use an https endpoint, or set AZURE_STORAGE_KEY or AZURE_STORAGE_SAS_TOKEN',
    );
  return { credential: await identityOf(variables), query: '' };
}

async function readVariables(): Promise<Variables> {
  const path = process.env[AZURE_CREDENTIALS_FILE];
  if (!path) return process.env;
  try {
    const variables = parseEnv(await readTextFile(path, 'configuration'));
    const problem = misreadIn(variables);
    if (problem !== undefined) throw new Error(problem);
    return { ...variables, ...process.env };
  } catch (error) {
    throw new IdentityError('the credentials file is unusable', messageOf(error));
  }
}

/**
 * The default chain is the last resort, because after a refusal it would continue with the node's
 * identity.
 */
async function identityOf(variables: Variables): Promise<TokenCredential> {
  // The SDK is loaded on demand, because an account key does not need it.
  const sdk = await import('@azure/identity');
  const {
    AZURE_TENANT_ID: tenantId = '',
    AZURE_CLIENT_ID: clientId = '',
    AZURE_CLIENT_SECRET: secret,
    AZURE_FEDERATED_TOKEN_FILE: tokenFilePath,
    AZURE_TOKEN_CREDENTIALS: selection,
  } = variables;
  if (secret)
    return explained(
      'Microsoft Entra ID issued no token for the service principal. Check AZURE_TENANT_ID, AZURE_CLIENT_ID and AZURE_CLIENT_SECRET',
      () => new sdk.ClientSecretCredential(tenantId, clientId, secret, OPTIONS),
    );
  if (tokenFilePath && !selection) {
    if (clientId === '')
      throw new IdentityError(
        `the workload identity has no client ID. Annotate ${serviceAccountText(tokenFilePath)} with azure.workload.identity/client-id, and restart the pod. Use serviceAccount.backupAnnotations, or serviceAccount.memberAnnotations for standby.from`,
      );
    return explained(
      `Microsoft Entra ID issued no token for the workload identity ${clientId}. Check that it has a federated credential for ${serviceAccountText(tokenFilePath)}`,
      () => new sdk.WorkloadIdentityCredential({ tenantId, clientId, tokenFilePath, ...OPTIONS }),
    );
  }
  return explained(
    `no Azure credentials were found. On AKS, enable workload identity and bind ${serviceAccountText()}. Elsewhere, run az login, or set AZURE_STORAGE_KEY or AZURE_STORAGE_SAS_TOKEN`,
    () => new sdk.DefaultAzureCredential(OPTIONS),
  );
}

function explained(advice: string, create: () => TokenCredential): TokenCredential {
  let credential: TokenCredential | undefined;
  return {
    async getToken(scopes, options) {
      try {
        return await (credential ??= create()).getToken(scopes, options);
      } catch (error) {
        throw new IdentityError(advice, messageOf(error));
      }
    },
  };
}
