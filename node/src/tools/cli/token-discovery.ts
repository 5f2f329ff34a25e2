// --discovery-token: members of a new cluster find each other through an existing cluster. Each
// registers its name and URLs under the token, and the first `size` members form the cluster (etcd:
// server/etcdserver/api/v3discovery/discovery.go).
import { backoffDelayMs, pause, type Logger } from '../../foundation/base/index.ts';
import { Client } from '../../foundation/client/index.ts';
import { realClock } from '../../foundation/platform/index.ts';
import type { Discover, DiscoveryConfig } from '../../store/server-flags/index.ts';

const FIRST_RETRY_MS = 1_000;
const LAST_RETRY_MS = 60_000;

/**
 * Resolves when all members have registered.
 * @throws Error if no cluster size is configured or the cluster is already full
 */
export const joinByToken: Discover = async (config, { id, self }, logger) => {
  using client = clientOf(config);
  const keys = `/_etcd/registry/${config.token}`;
  const own = `${keys}/members/${id}`;
  const size = await withRetry(logger, async () =>
    sizeIn(await client.get(`${keys}/_config/size`)),
  );
  if (size === undefined)
    throw new Error(
      `the discovery service has no cluster ${config.token}: write the number of members to ${keys}/_config/size`,
    );
  const before = await withRetry(logger, () => membersAt(client, keys));
  if (!before.members.some(({ key }) => key === own)) {
    rejectIfFull(size, before.members.length, config.token);
    await withRetry(logger, () => client.put(own, self));
    logger.info('registered with the discovery service', { member: self });
  }
  return await whenComplete(client, keys, { own, size, token: config.token }, logger);
};

function clientOf(config: DiscoveryConfig): Client {
  const { endpoints, isPlain, skipVerify, caFile, certFile, keyFile, user, password } = config;
  return new Client({
    endpoints,
    timeoutMs: config.requestTimeoutMs,
    connectTimeoutMs: config.connectTimeoutMs,
    ...(user !== '' && { user, password }),
    ...(!isPlain && {
      tls: {
        insecureSkipVerify: skipVerify,
        ...(caFile !== '' && { caFile }),
        ...(certFile !== '' && { certFile, keyFile }),
      },
    }),
  });
}

function sizeIn(kv: { text(): string } | undefined): number | undefined {
  const size = Number(kv?.text());
  return Number.isSafeInteger(size) && size > 0 ? size : undefined;
}

interface Registered {
  readonly revision: number;
  /** In order of registration. */
  readonly members: readonly { readonly key: string; readonly urls: string }[];
}

async function membersAt(client: Client, keys: string): Promise<Registered> {
  const { revision, kvs } = await client.range(`${keys}/members/`, { prefix: true });
  const members = kvs
    .toSorted((a, b) => a.createRevision - b.createRevision)
    .map((kv) => ({ key: kv.keyText(), urls: kv.text() }));
  return { revision, members };
}

function rejectIfFull(size: number, already: number, token: string): void {
  if (already >= size)
    throw new Error(
      `the cluster ${token} is full: ${already} of ${size} members have already registered`,
    );
}

async function whenComplete(
  client: Client,
  keys: string,
  { own, size, token }: { own: string; size: number; token: string },
  logger: Logger,
): Promise<string> {
  for (;;) {
    const { revision, members } = await withRetry(logger, () => membersAt(client, keys));
    rejectIfFull(
      size,
      members.findIndex(({ key }) => key === own),
      token,
    );
    if (members.length >= size) {
      const all = members.slice(0, size).map(({ urls }) => urls);
      logger.info('all members have registered with the discovery service', { members: all });
      return all.join(',');
    }
    logger.info('waiting for members to register with the discovery service', {
      found: members.length,
      size,
    });
    const watch = client.watch(`${keys}/members/`, { prefix: true, startRevision: revision + 1 });
    for await (const { events } of watch) if (events.length > 0) break;
  }
}

/** The discovery cluster may be temporarily unavailable. */
async function withRetry<T>(logger: Logger, ask: () => Promise<T>): Promise<T> {
  for (let retry = 0; ; retry++) {
    try {
      return await ask();
    } catch (error) {
      const delayMs = backoffDelayMs(retry, FIRST_RETRY_MS, LAST_RETRY_MS);
      logger.warn('discovery service request failed; retrying', { error: String(error), delayMs });
      await pause(realClock, delayMs);
    }
  }
}
