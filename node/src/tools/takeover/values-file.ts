// The file of Helm values. The user may edit it, so its first line says what it was generated for.
import { hash } from 'node:crypto';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { codeOf } from '../../foundation/base/index.ts';
import { readTextFile } from '../../foundation/platform/user-files.ts';
import { Problem } from '../terminal/problem.ts';
import type { Takeover } from './context.ts';

interface Place extends Pick<Takeover, 'name' | 'directory'> {
  readonly kubectl: Pick<Takeover['kubectl'], 'namespace'>;
}

const HEADER =
  /^# For StatefulSet (\S+) in namespace (\S+), with the settings (\w+)\. Keep this line\.\r?\n/;

const fingerprintOf = (values: string): string => hash('sha256', values).slice(0, 12);

export const valuesPath = ({ name, directory }: Place): string =>
  join(directory, `${name}-values.yaml`);

/**
 * Keeps a file that was generated from the same settings, with the user's edits.
 * @throws Problem if the file is that of another installation, or has edits of outdated values
 */
export async function writeValues(takeover: Place, values: string): Promise<void> {
  const { name, kubectl, directory } = takeover;
  const path = valuesPath(takeover);
  const fingerprint = fingerprintOf(values);
  await mkdir(directory, { recursive: true });
  const header = `# For StatefulSet ${name} in namespace ${kubectl.namespace}, with the settings ${fingerprint}. Keep this line.\n`;
  const isNew = await writeFile(path, header + values, { flag: 'wx' }).then(
    () => true,
    (error: unknown) => (codeOf(error) === 'EEXIST' ? false : Promise.reject(error as Error)),
  );
  if (isNew) return;
  const text = await readTextFile(path, 'configuration');
  const [line = '', forName, forNamespace, forSettings] = HEADER.exec(text) ?? [];
  const isOwn = forName === name && forNamespace === kubectl.namespace;
  if (isOwn && forSettings === fingerprint) return;
  const body = text.slice(line.length);
  if (body === values || (isOwn && fingerprintOf(body) === forSettings))
    return writeFile(path, header + values);
  const reason = isOwn
    ? 'was edited, and the settings of etcd or the flags of this command have changed since it was written'
    : `has the values of ${forNamespace ? `${forName} in namespace ${forNamespace}` : 'another takeover'}`;
  throw new Problem(
    `${path} ${reason}. Rename it or choose another --output-dir, and run this command again.`,
  );
}
