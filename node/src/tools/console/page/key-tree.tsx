// The key tree. It reads a folder when it is opened, and more of it as the user scrolls.
import { keepPreviousData } from '@tanstack/preact-query';
import { useContext, useEffect, useMemo, useRef, useState } from 'preact/hooks';
import type { Counts, Entry, KeyText } from '../messages.ts';
import { Freshness } from './freshness.tsx';
import { Area, read, useRead } from './queries.ts';
import { ReadablePrefixes } from './readable-prefixes.tsx';
import { countText, keyLabel } from './text.ts';
import { idOf, useTreeRows, type TreeRow } from './tree-rows.ts';
import { VirtualList } from './virtual-list.tsx';

/** Kubernetes stores one key next to its top-level folder. */
const MAX_BESIDE = 3;
/** Revealing a key further down is not worth reading everything before it. */
const MAX_REVEAL_PARTS = 100;
const COUNTS_REFRESH_MS = 5_000;

interface TreeProps {
  readonly root: KeyText;
  /** The key in the panel, or ''. */
  readonly chosen: KeyText;
  readonly selected: ReadonlyMap<string, Entry>;
  readonly onSelect: (entry: Entry) => void;
  readonly onKey: (key: KeyText) => void;
  readonly onFolder: (prefix: KeyText) => void;
  readonly onRoot: (prefix: KeyText) => void;
}

/** Whether the row is the key, a folder that contains it, or the unread rest of such a folder. */
function leadsTo({ entry, part }: TreeRow, key: KeyText): boolean {
  if (entry.kind === 'more') return entry.key <= key && key.startsWith(part.prefix);
  return entry.kind === 'folder' ? key.startsWith(entry.key) : entry.key === key;
}

/**
 * Opens the folders that contain the chosen key, and those without siblings.
 * @returns the ID of the key's row, once it exists
 */
function useOpening(tree: ReturnType<typeof useTreeRows>, root: KeyText, chosen: KeyText) {
  const { rows, toggle, isLoading, partCount } = tree;
  const descending = useRef<KeyText | undefined>(root);
  const [revealed, setRevealed] = useState<KeyText>();
  // The user can close these again, even if the key does not exist.
  const opened = useMemo(() => new Set<string>(), [chosen]);
  useEffect(() => {
    if (isLoading) return;
    if (descending.current !== undefined) {
      const level = rows.filter(({ part }) => part.prefix === descending.current);
      const [folder, other] = level.filter(({ entry }) => entry.kind === 'folder');
      const isLone = folder !== undefined && other === undefined && level.length <= MAX_BESIDE;
      descending.current = isLone ? folder.entry.key : undefined;
      if (isLone) return toggle(folder);
    }
    if (chosen === '') return setRevealed(undefined);
    const row = revealed === chosen ? undefined : rows.findLast((one) => leadsTo(one, chosen));
    if (row?.entry.kind === 'key') setRevealed(chosen);
    else if (row && !opened.has(row.id) && partCount < MAX_REVEAL_PARTS) {
      opened.add(row.id);
      if (!row.isOpen) toggle(row);
    }
  }, [rows, chosen]);
  return revealed && idOf({ kind: 'key', key: revealed });
}

export function KeyTree({ root, chosen, selected, onSelect, onKey, onFolder, onRoot }: TreeProps) {
  const [shown, setShown] = useState<readonly TreeRow[]>([]);
  const tree = useTreeRows(root, shown);
  const { rows, toggle, queries } = tree;
  const revealed = useOpening(tree, root, chosen);
  const prefixes = shown.flatMap(({ entry }) => (entry.kind === 'folder' ? entry.key : []));
  const counts = useRead({
    ...read<Counts>('counts', { prefixes }, COUNTS_REFRESH_MS),
    placeholderData: keepPreviousData,
  });

  const open = (row: TreeRow): void => {
    if (row.entry.kind === 'key') return onKey(row.entry.key);
    if (row.entry.kind === 'folder') onFolder(row.entry.key);
    toggle(row);
  };
  const press = (key: string, row: TreeRow): string | undefined => {
    const { entry, isOpen, part, depth } = row;
    if (key === ' ' && entry.kind !== 'more') onSelect(entry);
    else if (entry.kind === 'folder' && key === (isOpen ? 'ArrowLeft' : 'ArrowRight')) toggle(row);
    else if (key === 'ArrowRight') return rows[rows.indexOf(row) + 1]?.id;
    else if (key === 'ArrowLeft' && depth > 0) return idOf({ kind: 'folder', key: part.prefix });
    else return undefined;
    return row.id;
  };
  const show = (visible: readonly TreeRow[]): void => {
    setShown(visible);
    visible.filter(({ entry }) => entry.kind === 'more').forEach(toggle);
  };
  const attributes = ({ entry, depth, isOpen }: TreeRow) => ({
    class: entry.kind,
    role: 'treeitem' as const,
    title: keyLabel(entry.key),
    'aria-level': depth + 1,
    'aria-expanded': entry.kind === 'folder' ? isOpen : undefined,
    'aria-selected': entry.kind === 'key' && entry.key === chosen,
  });
  const list = { rows, attributes, revealed, onOpen: open, onKey: press, onShown: show };
  return (
    <>
      <Freshness of={prefixes.length > 0 ? [...queries, counts] : queries} />
      <ReadablePrefixes failure={queries[0]?.failureReason} onOpen={onRoot} />
      {rows.length === 0 && !tree.isLoading && <Empty root={root} />}
      <VirtualList role="tree" label="Keys" {...list}>
        {(row) => (
          <Cells
            row={row}
            count={counts.data?.counts[row.entry.key]}
            isSelected={selected.has(row.id)}
            onSelect={onSelect}
          />
        )}
      </VirtualList>
    </>
  );
}

interface CellsProps extends Pick<TreeProps, 'onSelect'> {
  readonly row: TreeRow;
  readonly count: number | undefined;
  readonly isSelected: boolean;
}

function Cells({ row: { entry, depth, part }, count, isSelected, onSelect }: CellsProps) {
  if (entry.kind === 'more') return 'more …';
  const name = keyLabel(depth === 0 ? entry.key : entry.key.slice(part.prefix.length));
  return (
    <>
      <input
        type="checkbox"
        tabIndex={-1}
        aria-label="Select"
        checked={isSelected}
        onChange={() => onSelect(entry)}
      />
      <span class="caret" aria-hidden style={{ '--depth': depth }} />
      <bdi class="name">{name || '(key with the same name as the folder)'}</bdi>
      {entry.kind === 'folder' && count !== undefined && (
        <span class="count">{countText(count)}</span>
      )}
    </>
  );
}

function Empty({ root }: { root: KeyText }) {
  const hint = useContext(Area).isWritable
    ? 'Select New key to create one.'
    : 'To create one, run: binnacle ctl put greeting hello';
  return (
    <p class="empty">{root ? 'No keys have this prefix.' : `There are no keys yet. ${hint}`}</p>
  );
}
