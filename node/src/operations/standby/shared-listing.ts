// Promotions and timelines sort after the log, so the response that shows no new segment usually
// contains them too. Sharing it makes an idle step cost one request.
import type { Destination, StoredObject } from '../backup/destinations/destination.ts';

/**
 * For one step. A page that reaches the last object also serves later listings, until an object is
 * read: that takes time, and a reader that misses an object must see what has replaced it.
 * @param inner its methods must be its own properties
 */
export function withSharedListing(inner: Destination): Destination {
  let last: { readonly after: string; readonly objects: readonly StoredObject[] } | undefined;
  return {
    ...inner,
    openListing() {
      const listing = inner.openListing();
      return async (after, limit) => {
        if (last !== undefined && last.after <= after)
          return last.objects.filter(({ name }) => name > after).slice(0, limit);
        const objects = await listing(after, limit);
        if (objects.length < limit) last = { after, objects };
        return objects;
      };
    },
    get: (name) => inner.get(name).finally(() => (last = undefined)),
    read(name, from) {
      last = undefined;
      return inner.read(name, from);
    },
  };
}
