// Binnacle has no v2 API, so it stops rather than drop keys that were written through it.
import { trackV2Keys, v2KeyName, v2RequestIn } from '../../apply/index.ts';
import { printable } from '../../../foundation/base/index.ts';
import { EntryType, type Entry } from '../../../foundation/wire/gen/raft.ts';
import { ConfigError, type ServerConfig } from '../../server-flags/index.ts';

const KEYS_SHOWN = 3;

/**
 * @param stored the v2 keys that exist before `entries`
 * @throws ConfigError if any exist after them, unless the operator has chosen to drop them
 */
export function assertNoV2Keys(
  config: Pick<ServerConfig, 'dropsV2Keys'>,
  stored: Iterable<string>,
  entries: readonly Entry[] = [],
): void {
  if (config.dropsV2Keys) return;
  const keys = new Set(stored);
  for (const { type, data } of entries) {
    const request = type === EntryType.EntryNormal ? v2RequestIn(data) : undefined;
    if (request !== undefined) trackV2Keys(keys, request);
  }
  if (keys.size === 0) return;
  const shown = [...keys].slice(0, KEYS_SHOWN).map((key) => printable(v2KeyName(key)));
  const more = keys.size > KEYS_SHOWN ? ` and ${keys.size - KEYS_SHOWN} more` : '';
  throw new ConfigError(
    `the cluster has keys in etcd's v2 store (${shown.join(', ')}${more}), which would be lost because Binnacle has no v2 API. Start etcd again, move them to the v3 API, and delete them (ETCDCTL_API=2 etcdctl rm --recursive KEY). To discard them instead, copy the data directory, and then set --v2-deprecation=write-only-drop-data`,
  );
}
