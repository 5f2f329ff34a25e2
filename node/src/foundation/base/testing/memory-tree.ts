// The directory tree of the in-memory disk. Changes to a directory reach the disk in order, and are
// durable only once it is synced.
import { MemoryInode } from './memory-inode.ts';
import { CONTENT_PAGE_BYTES } from './paged-content.ts';

export type Node = MemoryInode | MemoryDirectory;

/**
 * An unsynced directory change. As in real file systems, a rename within one directory is atomic.
 */
type NameChange =
  | { readonly kind: 'set'; readonly name: string; readonly node: Node }
  | { readonly kind: 'rename'; readonly from: string; readonly to: string }
  | {
      readonly kind: 'remove';
      readonly name: string;
      /** The destination of a move. The removal is never durable without the matching addition. */
      readonly movedTo?:
        { readonly directory: MemoryDirectory; readonly change: NameChange } | undefined;
    };

export class MemoryDirectory {
  readonly current = new Map<string, Node>();
  readonly durable = new Map<string, Node>();
  readonly pending: NameChange[] = [];

  change(change: NameChange): void {
    applyChange(this.current, change);
    this.pending.push(change);
  }

  sync(): void {
    for (const change of this.pending.splice(0)) {
      if (change.kind === 'remove') change.movedTo?.directory.sync();
      applyChange(this.durable, change);
    }
  }

  /** Durably drops the entry, to simulate a lost file. */
  lose(name: string): void {
    this.sync();
    this.current.delete(name);
    this.durable.delete(name);
  }
}

function applyChange(names: Map<string, Node>, change: NameChange): void {
  if (change.kind === 'set') names.set(change.name, change.node);
  else if (change.kind === 'remove') names.delete(change.name);
  else {
    const node = names.get(change.from);
    names.delete(change.from);
    if (node !== undefined) names.set(change.to, node);
  }
}

/** An error with a POSIX code, like those of the real disk. */
export class DiskError extends Error {
  readonly code: string;
  constructor(code: string, path: string) {
    super(`${code}: ${path}`);
    this.name = 'DiskError';
    this.code = code;
  }
}

export class MemoryTree {
  readonly root: MemoryDirectory;

  constructor(root = new MemoryDirectory()) {
    this.root = root;
  }

  find(path: string): Node | undefined {
    let node: Node | undefined = this.root;
    for (const name of split(path)) {
      if (!(node instanceof MemoryDirectory)) return undefined;
      node = node.current.get(name);
    }
    return node;
  }

  directory(path: string): MemoryDirectory {
    const node = this.find(path);
    if (node === undefined) throw new DiskError('ENOENT', path);
    if (!(node instanceof MemoryDirectory)) throw new DiskError('ENOTDIR', path);
    return node;
  }

  inode(path: string): MemoryInode {
    const node = this.find(path);
    if (!(node instanceof MemoryInode)) throw new DiskError('ENOENT', path);
    return node;
  }

  /** Returns undefined if the file does not exist. */
  openable(path: string): MemoryInode | undefined {
    const { directory, name } = this.parent(path);
    const node = directory.current.get(name);
    if (node instanceof MemoryDirectory) throw new DiskError('EISDIR', path);
    return node;
  }

  create(path: string): MemoryInode {
    const { directory, name } = this.parent(path);
    const node = new MemoryInode();
    directory.change({ kind: 'set', name, node });
    return node;
  }

  /** Durably creates or replaces a file, creating directories as needed. */
  put(path: string, content: Uint8Array): void {
    const names = split(path);
    const name = names.pop();
    if (name === undefined) throw new DiskError('EINVAL', path);
    const parent = names.join('/');
    for (const changed of this.makeDirectory(parent)) this.directory(changed).sync();
    const directory = this.directory(parent);
    directory.change({ kind: 'set', name, node: MemoryInode.of(content) });
    directory.sync();
  }

  list(path: string): string[] {
    return [...this.directory(path).current.keys()].sort();
  }

  /**
   * Creates the directory and its parents. Returns the directories that gained an entry, deepest
   * first.
   */
  makeDirectory(path: string): string[] {
    const changed: string[] = [];
    let directory = this.root;
    let at = '';
    for (const name of split(path)) {
      let next = directory.current.get(name);
      if (next === undefined) {
        next = new MemoryDirectory();
        directory.change({ kind: 'set', name, node: next });
        changed.unshift(at);
      }
      if (!(next instanceof MemoryDirectory)) throw new DiskError('ENOTDIR', path);
      directory = next;
      at = at === '' ? name : `${at}/${name}`;
    }
    return changed;
  }

  rename(from: string, to: string): void {
    const source = this.parent(from);
    const target = this.parent(to);
    const node = source.directory.current.get(source.name);
    if (node === undefined) throw new DiskError('ENOENT', from);
    const replaced = target.directory.current.get(target.name);
    if (replaced instanceof MemoryDirectory && replaced.current.size > 0)
      throw new DiskError('ENOTEMPTY', to);
    if (source.directory === target.directory) {
      source.directory.change({ kind: 'rename', from: source.name, to: target.name });
      return;
    }
    const change: NameChange = { kind: 'set', name: target.name, node };
    target.directory.change(change);
    const movedTo = { directory: target.directory, change };
    source.directory.change({ kind: 'remove', name: source.name, movedTo });
  }

  /** Removes a file, or a directory recursively. */
  remove(path: string): void {
    const { directory, name } = this.parent(path);
    if (!directory.current.has(name)) throw new DiskError('ENOENT', path);
    directory.change({ kind: 'remove', name });
  }

  /** All files, sorted by path. */
  files(): { readonly path: string; readonly inode: MemoryInode }[] {
    const found: { path: string; inode: MemoryInode }[] = [];
    collect(this.root, '', found);
    return found;
  }

  sizeBytes(): number {
    return this.files().reduce((sum, { inode }) => sum + inode.size, 0);
  }

  /** Disk usage, excluding holes. */
  allocatedBytes(): number {
    let pages = 0;
    for (const { inode } of this.files()) pages += inode.content.allocatedPages;
    return pages * CONTENT_PAGE_BYTES;
  }

  /** The disk after a power failure. */
  crash(chance: () => number): MemoryTree {
    const kept = new Map<MemoryDirectory, number>();
    chooseKept(this.root, chance, kept);
    do keepMoved(kept);
    while (keepSingleParents(kept));
    return new MemoryTree(crashDirectory(this.root, chance, kept, new Map()));
  }

  /** A copy in which the current state is durable. */
  settled(): MemoryTree {
    return new MemoryTree(settleDirectory(this.root, new Map()));
  }

  /** A copy that includes unsynced changes. */
  fork(): MemoryTree {
    return new MemoryTree(forkDirectory(this.root, { nodes: new Map(), changes: new Map() }));
  }

  private parent(path: string): { directory: MemoryDirectory; name: string } {
    const names = split(path);
    const name = names.pop();
    if (name === undefined) throw new DiskError('EINVAL', path);
    return { directory: this.directory(names.join('/')), name };
  }
}

function split(path: string): string[] {
  return path.split('/').filter((name) => name !== '' && name !== '.');
}

function collect(
  directory: MemoryDirectory,
  prefix: string,
  found: { path: string; inode: MemoryInode }[],
): void {
  for (const name of [...directory.current.keys()].sort()) {
    const node = directory.current.get(name);
    const path = `${prefix}${name}`;
    if (node instanceof MemoryDirectory) collect(node, `${path}/`, found);
    else if (node !== undefined) found.push({ path, inode: node });
  }
}

/** Nodes that may exist after a crash: durable entries and those added by pending changes. */
function* reachable(directory: MemoryDirectory): Iterable<Node> {
  yield* directory.durable.values();
  for (const change of directory.pending) if (change.kind === 'set') yield change.node;
}

/** Changes to a directory reach the disk in order, so a prefix of the pending ones survives. */
function chooseKept(
  directory: MemoryDirectory,
  chance: () => number,
  kept: Map<MemoryDirectory, number>,
): void {
  if (kept.has(directory)) return;
  kept.set(directory, Math.floor(chance() * (directory.pending.length + 1)));
  for (const node of reachable(directory))
    if (node instanceof MemoryDirectory) chooseKept(node, chance, kept);
}

/** Ensures that a moved entry survives in at least one of the two directories. */
function keepMoved(kept: Map<MemoryDirectory, number>): void {
  for (const [directory, count] of kept) {
    for (const change of directory.pending.slice(0, count)) {
      if (change.kind !== 'remove' || change.movedTo === undefined) continue;
      const place = change.movedTo.directory.pending.indexOf(change.movedTo.change);
      const have = kept.get(change.movedTo.directory) ?? 0;
      kept.set(change.movedTo.directory, Math.max(have, place + 1));
    }
  }
}

/**
 * A moved file may survive under both names, but a directory has only one parent. Returns whether
 * more changes had to be kept.
 */
function keepSingleParents(kept: Map<MemoryDirectory, number>): boolean {
  let hasGrown = false;
  for (const [directory, count] of kept) {
    const place = directory.pending.findLastIndex((change) => {
      if (change.kind !== 'remove' || change.movedTo === undefined) return false;
      const { directory: target, change: arrival } = change.movedTo;
      const isDirectory = arrival.kind === 'set' && arrival.node instanceof MemoryDirectory;
      return isDirectory && target.pending.indexOf(arrival) < (kept.get(target) ?? 0);
    });
    if (place < count) continue;
    kept.set(directory, place + 1);
    hasGrown = true;
  }
  return hasGrown;
}

function crashDirectory(
  directory: MemoryDirectory,
  chance: () => number,
  kept: Map<MemoryDirectory, number>,
  seen: Map<Node, Node>,
): MemoryDirectory {
  const names = new Map(directory.durable);
  for (const change of directory.pending.slice(0, kept.get(directory) ?? 0))
    applyChange(names, change);
  return rebuild(names, seen, (node) =>
    node instanceof MemoryInode ? node.crash(chance) : crashDirectory(node, chance, kept, seen),
  );
}

function settleDirectory(directory: MemoryDirectory, seen: Map<Node, Node>): MemoryDirectory {
  return rebuild(directory.current, seen, (node) =>
    node instanceof MemoryInode ? node.settled() : settleDirectory(node, seen),
  );
}

function rebuild(
  names: Map<string, Node>,
  seen: Map<Node, Node>,
  copy: (node: Node) => Node,
): MemoryDirectory {
  const result = new MemoryDirectory();
  for (const [name, node] of names) {
    const made = seen.get(node) ?? copy(node);
    seen.set(node, made);
    result.current.set(name, made);
    result.durable.set(name, made);
  }
  return result;
}

/** Maps originals to their copies. */
interface Forked {
  readonly nodes: Map<Node, Node>;
  readonly changes: Map<NameChange, NameChange>;
}

function forkNode(node: Node, forked: Forked): Node {
  const known = forked.nodes.get(node);
  if (known !== undefined) return known;
  if (node instanceof MemoryDirectory) return forkDirectory(node, forked);
  const copy = node.fork();
  forked.nodes.set(node, copy);
  return copy;
}

function forkDirectory(directory: MemoryDirectory, forked: Forked): MemoryDirectory {
  const known = forked.nodes.get(directory);
  if (known instanceof MemoryDirectory) return known;
  const copy = new MemoryDirectory();
  forked.nodes.set(directory, copy);
  for (const [name, node] of directory.current) copy.current.set(name, forkNode(node, forked));
  for (const [name, node] of directory.durable) copy.durable.set(name, forkNode(node, forked));
  for (const change of directory.pending) copy.pending.push(forkChange(change, forked));
  return copy;
}

function forkChange(change: NameChange, forked: Forked): NameChange {
  let copy = forked.changes.get(change);
  if (copy !== undefined) return copy;
  if (change.kind === 'set') {
    copy = { ...change, node: forkNode(change.node, forked) };
  } else if (change.kind === 'remove' && change.movedTo !== undefined) {
    const { directory, change: arrival } = change.movedTo;
    const movedTo = {
      directory: forkDirectory(directory, forked),
      change: forkChange(arrival, forked),
    };
    copy = { ...change, movedTo };
  } else {
    copy = change;
  }
  forked.changes.set(change, copy);
  return copy;
}
