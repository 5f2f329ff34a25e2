// The flags with which a supervisor tells a member about its cluster's role.
import { CLUSTER_REFERENCE, parseInstallation } from '../../foundation/base/index.ts';
import type { FlagReader } from './flag-reader.ts';
import { ConfigError } from './flag-values.ts';

/** @throws ConfigError */
export function roleConfig(read: FlagReader) {
  const text = read.text('installation');
  const installation = parseInstallation(text);
  if (text !== '' && installation === undefined)
    throw new ConfigError(
      `--installation=${text} is not valid: use 16 hexadecimal digits, a dot and the epoch, such as 3f9a1c0b7e55d214.0`,
    );
  const successor = read.text('replaced-by');
  const [, name = '', id] = /^([^@]*)(?:@([0-9a-f]{16}))?$/.exec(successor) ?? [];
  if (successor !== '' && !CLUSTER_REFERENCE.test(name))
    throw new ConfigError(`--replaced-by=${successor} is not valid: use NAME or NAME@ID`);
  return { installation, replacedBy: successor === '' ? undefined : { name, id } };
}
