// Reads past changes, with a watch that ends when it has caught up.
import type { Client, WatchOptions, WatchResponse } from '../../foundation/client/index.ts';

const PROGRESS_INTERVAL_MS = 50;

/** @throws WatchCompactedError */
export async function* eventsUpTo(
  client: Client,
  key: Uint8Array,
  lastRevision: number,
  options: WatchOptions & { readonly startRevision: number },
): AsyncGenerator<WatchResponse, void, void> {
  if (options.startRevision > lastRevision) return;
  // A member responds to a progress request only once the watch has caught up, so keep asking.
  using _asking = setInterval(() => client.requestProgress(), PROGRESS_INTERVAL_MS);
  for await (const response of client.watch(key, options)) {
    yield response;
    if (response.revision >= lastRevision) return;
  }
}
