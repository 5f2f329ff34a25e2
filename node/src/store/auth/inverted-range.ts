// Decides whether a range that ends at or before its start is permitted. It contains no key, but a
// transaction can include it, and members that disagreed about it would diverge.
//
// etcd permits it if a grant contains its start, with one exception that comes from storing grants
// in a red-black tree: a grant between the two ends of the range hides those below it in the tree.
import type { KeySpan } from '../../foundation/base/index.ts';

export interface GrantTree {
  readonly grant: KeySpan;
  readonly below: [lower?: GrantTree | undefined, higher?: GrantTree | undefined];
  isRed: boolean;
}

export function permitsInverted(tree: GrantTree | undefined, range: KeySpan): boolean {
  if (tree === undefined) return false;
  const { from, to } = tree.grant;
  if (from > range.from) return permitsInverted(tree.below[0], range);
  if (to > range.from) return true;
  return from < range.to && tree.below.some((child) => permitsInverted(child, range));
}

/** The tree that results from bottom-up insertion in the given order. */
export function grantTreeOf(grants: readonly KeySpan[]): GrantTree | undefined {
  let root: GrantTree | undefined;
  for (const grant of grants) {
    root = withGrant(root, grant);
    root.isRed = false;
  }
  return root;
}

function withGrant(top: GrantTree | undefined, grant: KeySpan): GrantTree {
  if (top === undefined) return { grant, below: [], isRed: true };
  const isLower =
    grant.from === top.grant.from ? grant.to < top.grant.to : grant.from < top.grant.from;
  const [near, far] = isLower ? [0, 1] : [1, 0];
  const child = (top.below[near] = withGrant(top.below[near], grant));
  if (!child.isRed || !child.below.some((one) => one?.isRed)) return top;
  // Two red nodes in a row: split the group if it is full, or else put its median on top.
  top.isRed = true;
  const sibling = top.below[far];
  if (sibling?.isRed) {
    child.isRed = sibling.isRed = false;
    return top;
  }
  const inner = child.below[far];
  const median = inner?.isRed ? inner : child;
  if (median !== child) [child.below[far], median.below[near]] = [median.below[near], child];
  [top.below[near], median.below[far]] = [median.below[far], top];
  median.isRed = false;
  return median;
}
