// The key tree as the rows of one list. A long folder is read in parts with fixed bounds, so that
// each part can be refreshed on its own.
import { useQueries } from '@tanstack/preact-query';
import { useContext, useMemo, useState } from 'preact/hooks';
import type { Entry, KeyText, TreePart } from '../messages.ts';
import { Area, queryClient, read } from './queries.ts';

const REFRESH_MS = 3_000;

interface Part {
  readonly prefix: KeyText;
  readonly from: KeyText | undefined;
  readonly to: KeyText | undefined;
}

export interface TreeRow {
  readonly id: string;
  /** A row of the kind `more` stands for the entries from its key on, which have not been read. */
  readonly entry: Entry | { readonly kind: 'more'; readonly key: KeyText };
  readonly depth: number;
  readonly part: Part;
  readonly isOpen: boolean;
}

export const idOf = ({ kind, key }: TreeRow['entry']): string => `${kind} ${key}`;

const readPart = (part: Part) => read<TreePart>('tree', part, REFRESH_MS);

const partsOf = (prefix: KeyText, bounds: readonly KeyText[]): Part[] =>
  [undefined, ...bounds].map((from, i) => ({ prefix, from, to: bounds[i] }));

/** @param shown only their parts are refreshed */
export function useTreeRows(root: KeyText, shown: readonly TreeRow[]) {
  // The open folders, each with the keys at which its parts after the first start.
  const [open, setOpen] = useState<ReadonlyMap<KeyText, readonly KeyText[]>>(new Map([[root, []]]));
  const parts = [...open].flatMap(([prefix, bounds]) => partsOf(prefix, bounds));
  const isShown = ({ prefix, from }: Part): boolean =>
    (prefix === root && from === undefined) ||
    shown.some(({ part, entry }) =>
      part.prefix === prefix ? part.from === from : entry.key === prefix && from === undefined,
    );
  const queries = parts.map((part) => ({
    ...readPart(part),
    enabled: isShown(part) || queryClient.getQueryData(readPart(part).queryKey) === undefined,
  }));
  const results = useQueries({ queries, subscribed: useContext(Area).isShown }, queryClient);

  function rowsOf(prefix: KeyText, depth: number): TreeRow[] {
    return parts.flatMap((part, i) => {
      const { entries = [], next } = (part.prefix === prefix && results[i]!.data) || {};
      const more = next === undefined ? [] : [{ kind: 'more', key: next } as const];
      return [...entries, ...more].flatMap((entry) => {
        const isOpen = entry.kind === 'folder' && open.has(entry.key);
        const row = { id: idOf(entry), entry, depth, part, isOpen };
        return isOpen ? [row, ...rowsOf(entry.key, depth + 1)] : row;
      });
    });
  }
  const versions = results.map(({ dataUpdatedAt }) => dataUpdatedAt).join();
  const rows = useMemo(() => rowsOf(root, 0), [open, versions]);

  /** Opens or closes a folder, or reads more of it. */
  function toggle({ entry: { kind, key }, part, isOpen }: TreeRow): void {
    if (isOpen) return setOpen((now) => new Map([...now].filter(([one]) => !one.startsWith(key))));
    if (kind === 'folder') return setOpen((now) => new Map(now).set(key, now.get(key) ?? []));
    // The entries so far become a part of their own, which need not be read again.
    const known = queryClient.getQueryData<TreePart>(readPart(part).queryKey);
    queryClient.setQueryData(readPart({ ...part, to: key }).queryKey, {
      ...known,
      next: undefined,
    });
    setOpen((now) => {
      const bounds = now.get(part.prefix);
      if (bounds === undefined || bounds.includes(key)) return now;
      const at = part.to === undefined ? bounds.length : bounds.indexOf(part.to);
      return new Map(now).set(part.prefix, bounds.toSpliced(at, 0, key));
    });
  }

  return {
    rows,
    toggle,
    partCount: parts.length,
    isLoading: results.some(({ data }) => data === undefined),
    queries: results.filter((_, i) => queries[i]!.enabled),
  };
}
