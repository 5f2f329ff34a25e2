// The Leases tab: locks and elections, followed by each lease's remaining TTL and keys.
import type { KeyText, LeaseFacts, LockFacts } from '../messages.ts';
import type { Area, Shell } from './area.ts';
import { call, lines } from './calls.ts';
import { confirmDialog } from './dialog.ts';
import { button, fill, make } from './dom.ts';
import { problemBox } from './problem-box.ts';
import { countText, counted, keyLabel, spanText } from './text.ts';
import { VirtualList } from './virtual-list.ts';

/** The minimum refresh interval. It grows so that at most 5% of the time is spent on requests. */
const REFRESH_MS = 5_000;

interface Seen extends LeaseFacts {
  readonly atMs: number;
}

export class LeasesArea implements Area {
  readonly element = make('div', { className: 'area leases-area' });
  readonly #shell: Shell;
  readonly #locks = make('div', { className: 'locks' });
  readonly #state = make('div', { className: 'state', role: 'status' });
  readonly #list: VirtualList;
  #leases: Seen[] = [];
  #wanted = '';
  #timers: number[] = [];
  #loading = new AbortController();

  constructor(shell: Shell) {
    this.#shell = shell;
    this.#list = new VirtualList({
      role: 'listbox',
      label: 'Leases',
      row: (i) => this.#row(this.#leases[i]!), // the list only requests existing rows
      onOpen: (i) => {
        const [key] = this.#leases[i]?.keys ?? [];
        if (key !== undefined) shell.go('keys', key);
      },
    });
    this.element.append(
      make('h2', {}, 'Locks and elections'),
      this.#locks,
      make('h2', {}, 'Leases'),
      this.#state,
      this.#list.element,
    );
  }

  enter(lease: string): void {
    this.#wanted = lease;
    this.#timers.push(window.setInterval(() => this.#list.refresh(), 1_000));
    void this.#refresh();
  }

  leave(): void {
    for (const timer of this.#timers.splice(0)) clearTimeout(timer);
    this.#loading.abort();
  }

  async #refresh(): Promise<void> {
    this.#loading.abort();
    const { signal } = (this.#loading = new AbortController());
    const beganMs = performance.now();
    try {
      await Promise.all([this.#loadLeases(signal), this.#loadLocks(signal)]);
    } catch (error) {
      if (!signal.aborted) fill(this.#state, problemBox(error));
      return;
    }
    if (signal.aborted) return;
    const tookMs = performance.now() - beganMs;
    const pauseMs = Math.max(REFRESH_MS, tookMs * 20);
    this.#timers.push(window.setTimeout(() => void this.#refresh(), pauseMs));
  }

  async #loadLeases(signal: AbortSignal): Promise<void> {
    const found: Seen[] = [];
    type Line = { leases: LeaseFacts[]; total: number };
    for await (const { leases, total } of lines<Line>('leases', {}, { signal })) {
      for (const lease of leases) found.push({ ...lease, atMs: Date.now() });
      if (this.#leases.length < found.length) this.#show(found);
      fill(this.#state, total === 0 ? 'There are no leases.' : counted(total, 'lease'));
    }
    if (!signal.aborted) this.#show(found);
  }

  /** Sorts the requested lease first, then by number of keys. */
  #show(found: readonly Seen[]): void {
    const rank = ({ id, count }: Seen): number => (id === this.#wanted ? Infinity : count);
    this.#leases = [...found].sort((a, b) => rank(b) - rank(a) || (a.id < b.id ? -1 : 1));
    this.#list.count = this.#leases.length;
  }

  async #loadLocks(signal: AbortSignal): Promise<void> {
    const found: LockFacts[] = [];
    for await (const lock of lines<LockFacts>('locks', {}, { signal })) found.push(lock);
    if (signal.aborted) return;
    found.sort((a, b) => b.count - a.count || (a.name < b.name ? -1 : 1));
    if (found.length === 0)
      fill(
        this.#locks,
        make('p', { className: 'empty' }, 'There are no active locks or elections.'),
      );
    else fill(this.#locks, ...found.map((lock) => this.#lock(lock)));
  }

  #lock({ name, count, holders }: LockFacts): HTMLElement {
    const [holder, ...waiting] = holders;
    const more = count - holders.length;
    const list = make('ol', { start: 2 });
    for (const one of waiting) list.append(make('li', {}, this.#holder(one)));
    if (more > 0) list.append(make('li', {}, `and ${countText(more)} more`));
    return make(
      'article',
      {},
      make('h3', {}, make('bdi', {}, keyLabel(name))),
      holder !== undefined && make('p', { className: 'holder' }, this.#holder(holder), ' (holder)'),
      waiting.length > 0 && make('p', {}, `${countText(count - 1)} waiting:`),
      waiting.length > 0 && list,
    );
  }

  #holder({ key, lease, value }: LockFacts['holders'][number]): HTMLElement {
    const text = value === '' ? `lease ${lease}` : keyLabel(value);
    return this.#link(key, text);
  }

  #link(key: KeyText, text = keyLabel(key)): HTMLElement {
    return button(text, () => this.#shell.go('keys', key), {
      className: 'link',
      title: keyLabel(key),
    });
  }

  #row(lease: Seen): HTMLElement {
    const { id, ttl, grantedTtl, count, keys, atMs } = lease;
    const left = Math.max(0, ttl - (Date.now() - atMs) / 1000);
    const row = make(
      'div',
      { className: `lease ${id === this.#wanted ? 'wanted' : ''}`, role: 'option' },
      make('span', { className: 'id' }, id),
      make('progress', { max: grantedTtl, value: left, ariaLabel: 'Time left' }),
      make('span', { className: 'left' }, `${spanText(left)} of ${spanText(grantedTtl)}`),
      make('span', { className: 'count' }, counted(count, 'key')),
      make('span', { className: 'keys' }, ...keys.slice(0, 5).map((key) => this.#link(key))),
      this.#shell.about.isWritable && button('Revoke …', () => this.#confirmRevoke(lease)),
    );
    return row;
  }

  #confirmRevoke({ id, count }: Seen): void {
    confirmDialog({
      title: `Revoke lease ${id}?`,
      contents: [
        make(
          'p',
          {},
          `The lease expires immediately, and ${counted(count, 'key')} will be deleted. The client that holds it will find that it is lost.`,
        ),
      ],
      action: 'Revoke',
      isDangerous: true,
      run: async () => {
        await call('revoke', { lease: id }, { body: '' });
        void this.#refresh();
      },
    });
  }
}
