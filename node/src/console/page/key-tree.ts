// The key tree, flattened into the rows of one list. A folder's entries are loaded when it is
// opened, and further pages as the user scrolls.
import type { Entry, KeyText, TreeLine } from '../messages.ts';
import { lines } from './calls.ts';
import { make, debounced } from './dom.ts';
import type { Selection } from './selection.ts';
import { countText, keyLabel } from './text.ts';
import { VirtualList } from './virtual-list.ts';

/** Kubernetes stores one key next to its top-level folder. */
const MAX_BESIDE = 3;
/**
 * Each step reads up to 1,000 entries. Revealing a key further down is not worth reading everything
 * before it.
 */
const MAX_REVEAL_STEPS = 100;

interface Row {
  readonly entry: Entry;
  readonly depth: number;
  readonly parent: Row | undefined;
  isOpen: boolean;
  /** Set on a placeholder row: the key at which the unloaded entries start. */
  next?: KeyText;
}

export interface TreeOptions {
  readonly selection: Selection;
  readonly onKey: (key: KeyText) => void;
  /** Called with the selected folder, or '' initially. */
  readonly onFolder: (prefix: KeyText) => void;
  readonly onLine: (line: TreeLine) => void;
  readonly onProblem: (error: unknown) => void;
}

export class KeyTree {
  readonly element: HTMLElement;
  readonly #options: TreeOptions;
  readonly #list: VirtualList;
  readonly #counts = new Map<KeyText, number>();
  #rows: Row[] = [];
  #shown: readonly [number, number] = [0, -1];
  #counting = new AbortController();
  #loading = new AbortController();
  #chosen: KeyText | undefined;
  #prefix: KeyText = '';
  readonly #fetches = new Set<Promise<void>>();
  #reveals = 0;

  constructor(options: TreeOptions) {
    this.#options = options;
    this.#list = new VirtualList({
      role: 'tree',
      label: 'Keys',
      row: (i) => this.#row(this.#rows[i]!), // the list only requests existing rows
      onOpen: (i) => this.#open(i),
      onKey: (key, i) => this.#press(key, i),
      onShown: (first, last) => this.#onShown(first, last),
    });
    this.element = this.#list.element;
  }

  /** Reloads the tree with the keys under a prefix. */
  async load(prefix: KeyText = ''): Promise<void> {
    this.#loading.abort();
    this.#loading = new AbortController();
    this.#counts.clear();
    this.#shown = [0, -1];
    this.#prefix = prefix;
    this.#rows = [];
    this.#list.count = 0;
    await this.#fetch(undefined, prefix, undefined);
    // A folder with no siblings other than a key or two is opened automatically.
    for (let lone = this.#loneFolder(undefined); lone >= 0;) {
      const row = this.#rows[lone];
      if (row?.isOpen === false) await this.#expand(lone);
      lone = this.#loneFolder(row);
    }
  }

  get isEmpty(): boolean {
    return this.#rows.length === 0;
  }

  /** Highlights the key that is open in the panel. */
  mark(key: KeyText | undefined): void {
    this.#chosen = key;
    this.#list.refresh();
  }

  /** Opens the folders that contain the marked key, and scrolls to it. */
  async reveal(): Promise<void> {
    const key = this.#chosen;
    const turn = ++this.#reveals;
    for (let step = 0; key !== undefined && step < MAX_REVEAL_STEPS; step++) {
      while (this.#fetches.size > 0) await Promise.all(this.#fetches);
      if (turn !== this.#reveals || key !== this.#chosen) return;
      const index = this.#rows.findLastIndex((row) => leadsTo(row, key, this.#prefix));
      const row = this.#rows[index];
      if (row === undefined) return;
      if (row.next !== undefined) this.#more(index);
      else if (row.entry.kind === 'folder' && !row.isOpen) void this.#expand(index);
      else return this.#list.activate(index);
    }
  }

  focus(): void {
    this.element.focus();
  }

  refresh(): void {
    this.#list.refresh();
  }

  #loneFolder(parent: Row | undefined): number {
    const rows = this.#rows.filter((row) => row.parent === parent);
    const folders = rows.filter(({ entry }) => entry.kind === 'folder');
    const [lone] = folders;
    const isLone = lone !== undefined && folders.length === 1 && rows.length <= MAX_BESIDE;
    return isLone ? this.#rows.indexOf(lone) : -1;
  }

  #row(row: Row): HTMLElement {
    const { entry, depth, isOpen, next } = row;
    const isFolder = entry.kind === 'folder';
    const name = next === undefined ? this.#nameOf(row) : 'more …';
    const count = this.#counts.get(entry.key);
    const element = make(
      'div',
      {
        className: next !== undefined ? 'more' : isFolder ? 'folder' : 'key',
        role: 'treeitem',
        ariaLevel: String(depth + 1),
        ariaExpanded: isFolder ? String(isOpen) : null,
        ariaSelected: String(entry.key === this.#chosen),
        title: keyLabel(entry.key),
      },
      next === undefined && this.#options.selection.box(entry, () => this.#list.refresh()),
      make('span', { className: 'caret', ariaHidden: 'true' }),
      make('bdi', { className: 'name' }, name),
      isFolder && make('span', { className: 'count' }, count === undefined ? '' : countText(count)),
    );
    element.style.setProperty('--depth', String(depth));
    return element;
  }

  #nameOf({ entry, parent }: Row): string {
    const name = entry.key.slice(parent?.entry.key.length ?? 0);
    return name === '' ? '(key with the same name as the folder)' : keyLabel(name);
  }

  #open(index: number): void {
    const row = this.#rows[index];
    if (row === undefined) return;
    if (row.next !== undefined) this.#more(index);
    else if (row.entry.kind === 'key') this.#options.onKey(row.entry.key);
    else {
      this.#options.onFolder(row.entry.key);
      if (row.isOpen) this.#collapse(index);
      else void this.#expand(index);
    }
  }

  #press(key: string, index: number): boolean {
    const row = this.#rows[index];
    if (row === undefined) return false;
    const isFolder = row.entry.kind === 'folder' && row.next === undefined;
    if (key === 'ArrowRight' && isFolder && !row.isOpen) void this.#expand(index);
    else if (key === 'ArrowRight') this.#list.activate(index + 1);
    else if (key === 'ArrowLeft' && row.isOpen) this.#collapse(index);
    else if (key === 'ArrowLeft' && row.parent !== undefined)
      this.#list.activate(this.#rows.indexOf(row.parent));
    else if (key === ' ' && row.next === undefined) {
      this.#options.selection.toggle(row.entry);
      this.#list.refresh();
    } else return false;
    return true;
  }

  #collapse(index: number): void {
    const row = this.#rows[index]!; // the row was open
    row.isOpen = false;
    this.#rows.splice(index + 1, this.#endOf(index) - index - 1);
    this.#list.count = this.#rows.length;
  }

  /** The index of the first row after the subtree at `index`. */
  #endOf(index: number): number {
    const { depth } = this.#rows[index]!; // checked by the caller
    let end = index + 1;
    while ((this.#rows[end]?.depth ?? -1) > depth) end++;
    return end;
  }

  async #expand(index: number): Promise<void> {
    const row = this.#rows[index]!; // checked by the caller
    row.isOpen = true;
    await this.#fetch(row, row.entry.key, undefined);
  }

  #more(index: number): void {
    const [row] = this.#rows.splice(index, 1);
    this.#list.count = this.#rows.length;
    if (row?.next !== undefined)
      void this.#fetch(row.parent, row.parent?.entry.key ?? this.#prefix, row.next);
  }

  #fetch(parent: Row | undefined, prefix: KeyText, from: KeyText | undefined): Promise<void> {
    const done = this.#read(parent, prefix, from).finally(() => this.#fetches.delete(done));
    this.#fetches.add(done);
    return done;
  }

  async #read(parent: Row | undefined, prefix: KeyText, from: KeyText | undefined): Promise<void> {
    const { signal } = this.#loading;
    const depth = parent === undefined ? 0 : parent.depth + 1;
    try {
      const asked = { prefix, ...(from !== undefined && { from }) };
      for await (const line of lines<TreeLine>('tree', asked, { signal })) {
        const rows: Row[] = line.entries.map((entry) => ({ entry, depth, parent, isOpen: false }));
        if (line.next !== undefined) {
          const entry: Entry = { kind: 'key', key: line.next };
          rows.push({ entry, depth, parent, isOpen: false, next: line.next });
        }
        this.#insert(parent, rows);
        this.#options.onLine(line);
      }
    } catch (error) {
      this.#options.onProblem(error);
    }
  }

  #insert(parent: Row | undefined, rows: readonly Row[]): void {
    // Closed in the meantime.
    if (parent !== undefined && !(parent.isOpen && this.#rows.includes(parent))) return;
    const at = parent === undefined ? this.#rows.length : this.#endOf(this.#rows.indexOf(parent));
    this.#rows.splice(at, 0, ...rows);
    // Keep the active row the same when rows are inserted above it.
    if (at <= this.#list.active && at > 0) this.#list.active += rows.length;
    this.#list.count = this.#rows.length;
  }

  /** Loads further entries and folder counts as they scroll into view. */
  #onShown(first: number, last: number): void {
    const more = this.#rows.findIndex(
      ({ next }, i) => i >= first && i <= last && next !== undefined,
    );
    if (more >= 0) this.#more(more);
    if (first === this.#shown[0] && last === this.#shown[1]) return;
    this.#shown = [first, last];
    this.#countSoon();
  }

  readonly #countSoon = debounced(() => void this.#count(), 150);

  async #count(): Promise<void> {
    this.#counting.abort();
    const { signal } = (this.#counting = new AbortController());
    const [first, last] = this.#shown;
    const prefixes = this.#rows
      .slice(first, last + 1)
      .filter(({ entry }) => entry.kind === 'folder' && !this.#counts.has(entry.key))
      .map(({ entry }) => entry.key);
    if (prefixes.length === 0) return;
    let i = 0;
    try {
      for await (const count of lines<number>('counts', { prefixes }, { signal })) {
        this.#counts.set(prefixes[i++]!, count); // one count per prefix
        this.#list.refresh();
      }
    } catch {
      // A missing count is harmless, and the tree reports real problems.
    }
  }
}

/** Whether the row is the key, a folder that contains it, or the unloaded rest of such a folder. */
function leadsTo({ entry, parent, next }: Row, key: KeyText, rootPrefix: KeyText): boolean {
  if (next !== undefined) return next <= key && key.startsWith(parent?.entry.key ?? rootPrefix);
  return entry.kind === 'folder' ? key.startsWith(entry.key) : entry.key === key;
}
