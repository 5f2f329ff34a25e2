// What Pulumi needs before it can change anything: a state backend, and the stack's passphrase.
import { spawnSync } from 'node:child_process';
import { createDecipheriv, pbkdf2Sync } from 'node:crypto';
import { promptPassword } from '../../node/src/terminal/password.ts';
import { Problem } from '../../node/src/terminal/problem.ts';
import type { SettingsFile } from './settings.ts';

let whoami: { readonly status: number | null; readonly stdout: string } | undefined;

/** The URL of the state backend, or undefined if Pulumi is not logged in. */
export function backendUrl(): string | undefined {
  whoami ??= spawnSync('pulumi', ['whoami', '--json', '--non-interactive'], { encoding: 'utf8' });
  return whoami.status === 0 ? (/"url": *"([^"]*)"/.exec(whoami.stdout)?.[1] ?? '') : undefined;
}

/**
 * Sets the passphrase for all Pulumi commands of this run, each of which would otherwise prompt for
 * it.
 * @param isTrial a new stack gets an empty passphrase. Its state holds no keys.
 * @throws Problem if the passphrase is wrong, or is needed without a terminal
 */
export async function unlockStack(file: SettingsFile, isTrial: boolean): Promise<void> {
  const { env } = process;
  const { salt, provider } = file.encryption;
  const isSelfManaged = /^(?!https?:)./.test(backendUrl() ?? '');
  const isNeeded = salt !== '' || provider === 'passphrase' || (provider === '' && isSelfManaged);
  if (!isNeeded || env['PULUMI_CONFIG_PASSPHRASE_FILE']) return;
  const isEmpty = () => (salt === '' ? isTrial : matches('', salt));
  const passphrase = env['PULUMI_CONFIG_PASSPHRASE'] ?? (isEmpty() ? '' : await prompt(salt));
  if (salt !== '' && !matches(passphrase, salt))
    throw new Problem(`Nothing was changed: the passphrase does not match ${file.path}.`);
  env['PULUMI_CONFIG_PASSPHRASE'] = passphrase;
}

async function prompt(salt: string): Promise<string> {
  if (!process.stdin.isTTY)
    throw new Problem(
      'Nothing was changed: Pulumi needs a passphrase for this stack. Set PULUMI_CONFIG_PASSPHRASE, or run the command in a terminal.',
    );
  if (salt !== '') return promptPassword('Passphrase of the Pulumi stack: ');
  const chosen = await promptPassword('Choose a passphrase for the new Pulumi stack: ');
  if (chosen === (await promptPassword('Repeat it: '))) return chosen;
  throw new Problem('Nothing was changed: the passphrases differ.');
}

/**
 * Pulumi's `encryptionsalt` is v1:SALT:v1:NONCE:TEXT, where TEXT is encrypted with the passphrase.
 */
function matches(passphrase: string, encryptionSalt: string): boolean {
  // Pulumi itself checks any other format.
  if (!/^v1:.+:v1:.+:.{24,}$/.test(encryptionSalt)) return passphrase !== '';
  const [, salt, , nonce, text] = encryptionSalt.split(':').map((it) => Buffer.from(it, 'base64'));
  const key = pbkdf2Sync(passphrase, salt!, 1_000_000, 32, 'sha256');
  const decipher = createDecipheriv('aes-256-gcm', key, nonce!);
  return decipher.update(text!.subarray(0, -16)).toString() === 'pulumi';
}
