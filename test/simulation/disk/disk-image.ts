// A snapshot of a whole disk that can be restored any number of times.
import type { MemoryTree } from '../../../node/src/foundation/base/testing/memory-tree.ts';

export class DiskImage {
  /** For use by the disk only, which copies it before writing. */
  readonly tree: MemoryTree;

  constructor(tree: MemoryTree) {
    this.tree = tree;
  }
}
