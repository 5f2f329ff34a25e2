/**
 * Clears the array but keeps its capacity. `length = 0` frees the backing store, which the next
 * push must allocate again.
 */
export function empty(list: unknown[]): void {
  while (list.length > 0) list.pop();
}

/** Replaces `list.push(...items)`, which overflows the stack at about 120,000 items. */
export function pushAll<T>(list: T[], items: Iterable<T>): void {
  for (const item of items) list.push(item);
}
