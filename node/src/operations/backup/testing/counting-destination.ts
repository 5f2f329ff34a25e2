// An in-memory destination that counts the requests that a cloud would bill.
import type { Listing } from '../destinations/destination.ts';
import { MemoryDestination } from './memory-destination.ts';

const NONE = { lists: 0, names: 0, gets: 0, puts: 0 };

export class CountingDestination extends MemoryDestination {
  private counts = { ...NONE };

  /** The requests since the last call, and the names that their listings returned. */
  takeCounts(): typeof NONE {
    const { counts } = this;
    this.counts = { ...NONE };
    return counts;
  }

  override openListing(): Listing {
    const listing = super.openListing();
    return async (after, limit) => {
      const page = await listing(after, limit);
      this.counts.lists++;
      this.counts.names += page.length;
      return page;
    };
  }

  override get(name: string): Promise<Uint8Array> {
    this.counts.gets++;
    return super.get(name);
  }

  override put(name: string, content: Uint8Array): Promise<void> {
    this.counts.puts++;
    return super.put(name, content);
  }
}
