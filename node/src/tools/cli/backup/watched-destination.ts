// Wraps a destination to show the progress of long transfers in the terminal.
import { openDestination, type Destination } from '../../../operations/backup/index.ts';
import { withProgress } from '../../terminal/progress.ts';

export async function openWatched(url: string, outageMs = 0): Promise<Destination & Disposable> {
  const destination = await openDestination(url, outageMs);
  /** Sizes from the listing, which always precedes reading a backup. */
  const sizes = new Map<string, number>();
  return {
    label: destination.label,
    prepare: () => destination.prepare(),
    openListing() {
      const listing = destination.openListing();
      return async (after, limit) => {
        const objects = await listing(after, limit);
        for (const { name, bytes } of objects)
          if (name.includes('.snapshot')) sizes.set(name, bytes);
        return objects;
      };
    },
    write: (name, content, expectedBytes) =>
      destination.write(
        name,
        withProgress(content, { title: `saving ${name}`, totalBytes: expectedBytes }),
        expectedBytes,
      ),
    put: (name, content) => destination.put(name, content),
    get: (name) => destination.get(name),
    read: (name, from) =>
      withProgress(destination.read(name, from), {
        title: `reading ${name}`,
        totalBytes: sizes.get(name),
        fromBytes: from,
      }),
    remove: (name) => destination.remove(name),
    sweep: (agreedMs) => destination.sweep(agreedMs),
    close: () => destination.close(),
    [Symbol.dispose]: () => destination.close(),
  };
}
