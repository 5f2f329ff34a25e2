// A list that handles a million rows by rendering only the visible ones. When rows are added or
// removed, the active row and the scroll position stay with the same entries.
import type { ComponentChildren, HTMLAttributes, RefObject } from 'preact';
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';

/** Must match `.row` in style.css. */
const ROW_HEIGHT = 28;
const SPARE_ROWS = 8;
/** Rows that scroll past more quickly are not reported as shown. */
const SHOWN_AFTER_MS = 100;

export interface Row {
  readonly id: string;
}

export interface ListProps<T extends Row> {
  readonly role: 'tree' | 'listbox';
  readonly label: string;
  readonly rows: readonly T[];
  readonly attributes: (row: T) => HTMLAttributes<HTMLDivElement>;
  readonly children: (row: T) => ComponentChildren;
  /** Called on Enter or a click. */
  readonly onOpen: (row: T) => void;
  /** Called for any other key. It can return the ID of the row to move to. */
  readonly onKey?: (key: string, row: T) => string | undefined;
  readonly onShown?: (rows: readonly T[]) => void;
  /** The list moves to this row whenever it changes. */
  readonly revealed?: string | undefined;
}

/** @returns the indexes of the rows to render, and a function that updates them */
function useViewport(element: RefObject<HTMLElement | null>, rows: readonly Row[]) {
  const [[first, end], setRange] = useState<readonly [number, number]>([0, 0]);
  const measure = (): void => {
    const { scrollTop, clientHeight } = element.current!;
    const from = Math.max(0, Math.floor(scrollTop / ROW_HEIGHT) - SPARE_ROWS);
    setRange([from, Math.ceil((scrollTop + clientHeight) / ROW_HEIGHT) + SPARE_ROWS]);
  };
  // The cleanup of a plain effect runs too late: the removal of the list is reported as a resize.
  useLayoutEffect(() => {
    const observer = new ResizeObserver(measure);
    observer.observe(element.current!);
    return () => observer.disconnect();
  }, []);

  const before = useRef(rows);
  // Read before the height changes. At the top, new rows come into view instead.
  const scrollTop = element.current?.scrollTop ?? 0;
  const top = Math.floor(scrollTop / ROW_HEIGHT);
  const anchor = scrollTop > 0 && rows !== before.current ? before.current[top] : undefined;
  const index = anchor === undefined ? -1 : rows.findIndex(({ id }) => id === anchor.id);
  const shift = index < 0 ? 0 : index - top;
  useLayoutEffect(() => {
    before.current = rows;
    if (shift === 0) return;
    element.current!.scrollTop = scrollTop + shift * ROW_HEIGHT;
    measure();
  }, [rows]);
  return { first: Math.max(0, first + shift), end: end + shift, measure };
}

export function VirtualList<T extends Row>(props: ListProps<T>) {
  const { role, label, rows, attributes, children, onOpen, onKey, onShown, revealed } = props;
  const element = useRef<HTMLDivElement>(null);
  const { first, end, measure } = useViewport(element, rows);
  const [activeId, setActiveId] = useState<string>();
  const indexOf = (wanted: string | undefined): number => rows.findIndex(({ id }) => id === wanted);
  const active = useMemo(() => Math.max(0, indexOf(activeId)), [rows, activeId]);
  const shown = rows.slice(first, end);

  const activate = (wanted: number): void => {
    const index = Math.max(0, Math.min(wanted, rows.length - 1));
    const list = element.current!;
    const lowest = (index + 1) * ROW_HEIGHT - list.clientHeight;
    list.scrollTop = Math.min(Math.max(list.scrollTop, lowest), index * ROW_HEIGHT);
    setActiveId(rows[index]?.id);
  };
  useEffect(() => void (revealed !== undefined && activate(indexOf(revealed))), [revealed]);
  useEffect(() => {
    const timer = setTimeout(() => onShown?.(shown), SHOWN_AFTER_MS);
    return () => clearTimeout(timer);
  }, [rows, first, end]);

  const press = (event: KeyboardEvent): void => {
    const row = rows[active];
    if (event.target !== element.current || !row || event.ctrlKey || event.metaKey || event.altKey)
      return;
    const to = moveOf(event.key, active, rows.length, element.current!.clientHeight);
    const other = to === undefined ? onKey?.(event.key, row) : undefined;
    if (event.key === 'Enter') onOpen(row);
    else if (to !== undefined || other !== undefined) activate(to ?? indexOf(other));
    else return;
    event.preventDefault();
  };
  const click = ({ target }: MouseEvent, row: T): void => {
    // Checkboxes and buttons in the row handle their own clicks.
    if (target instanceof Element && target.closest('input, button')) return;
    setActiveId(row.id);
    onOpen(row);
  };
  const rowId = (index: number): string => `${label.replaceAll(' ', '-')}-${index}`;
  const list = { role, tabIndex: 0, 'aria-label': label, 'aria-activedescendant': rowId(active) };
  return (
    <div {...list} ref={element} class="list" onScroll={measure} onKeyDown={press}>
      <div class="space" style={{ height: `${rows.length * ROW_HEIGHT}px` }}>
        {shown.map((row, i) => (
          <div
            role="option"
            {...attributes(row)}
            key={row.id}
            id={rowId(first + i)}
            class={`row ${String(attributes(row).class)} ${first + i === active ? 'active' : ''}`}
            style={{ top: `${(first + i) * ROW_HEIGHT}px` }}
            onClick={(event) => click(event, row)}
          >
            {children(row)}
          </div>
        ))}
      </div>
    </div>
  );
}

function moveOf(key: string, active: number, count: number, height: number): number | undefined {
  const page = Math.max(1, Math.floor(height / ROW_HEIGHT) - 1);
  const moves: Readonly<Record<string, number>> = {
    ArrowDown: active + 1,
    ArrowUp: active - 1,
    PageDown: active + page,
    PageUp: active - page,
    Home: 0,
    End: count - 1,
  };
  return moves[key];
}
