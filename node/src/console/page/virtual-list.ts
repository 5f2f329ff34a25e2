// A list that handles millions of rows by rendering only the visible ones.
import { make } from './dom.ts';

/** Must match `.row` in style.css. */
const ROW_HEIGHT = 28;
const SPARE_ROWS = 8;

export interface ListOptions {
  readonly role: string;
  readonly label: string;
  /** Renders one row. */
  readonly row: (index: number) => HTMLElement;
  /** Called on Enter or a click. */
  readonly onOpen: (index: number) => void;
  /**
   * Called for any other key.
   * @returns whether the key was handled
   */
  readonly onKey?: (key: string, index: number) => boolean;
  /** Called with the range of rendered rows. */
  readonly onShown?: (first: number, last: number) => void;
}

export class VirtualList {
  readonly element: HTMLElement;
  active = 0;
  readonly #options: ListOptions;
  readonly #space = make('div', { className: 'space' });
  readonly #rows = make('div', { className: 'rows' });
  #count = 0;
  #isScheduled = false;
  #isHeld = false;

  constructor(options: ListOptions) {
    this.#options = options;
    this.#space.append(this.#rows);
    this.element = make(
      'div',
      { className: 'list', tabIndex: 0, role: options.role, ariaLabel: options.label },
      this.#space,
    );
    this.element.onscroll = () => this.refresh();
    this.element.onpointerdown = () => this.#hold();
    this.element.onkeydown = (event) => this.#press(event);
    new ResizeObserver(() => this.refresh()).observe(this.element);
  }

  set count(count: number) {
    this.#count = count;
    this.#space.style.height = `${count * ROW_HEIGHT}px`;
    this.active = Math.max(0, Math.min(this.active, count - 1));
    this.refresh();
  }

  /**
   * Suspends rendering while the pointer is down, because replacing the row would swallow the
   * click.
   */
  #hold(): void {
    this.#isHeld = true;
    const release = (): void => {
      this.#isHeld = false;
      this.refresh();
    };
    // Release after the click event.
    for (const end of ['pointerup', 'pointercancel'])
      addEventListener(end, () => setTimeout(release), { once: true });
  }

  /** Re-renders the visible rows, at most once per frame. */
  refresh(): void {
    if (this.#isScheduled || this.#isHeld) return;
    this.#isScheduled = true;
    requestAnimationFrame(() => {
      this.#isScheduled = false;
      if (!this.#isHeld) this.#draw();
    });
  }

  activate(index: number): void {
    this.active = Math.max(0, Math.min(index, this.#count - 1));
    const top = this.active * ROW_HEIGHT;
    const { scrollTop, clientHeight } = this.element;
    if (top < scrollTop) this.element.scrollTop = top;
    else if (top + ROW_HEIGHT > scrollTop + clientHeight)
      this.element.scrollTop = top + ROW_HEIGHT - clientHeight;
    this.refresh();
  }

  #draw(): void {
    const { scrollTop, clientHeight } = this.element;
    const first = Math.max(0, Math.floor(scrollTop / ROW_HEIGHT) - SPARE_ROWS);
    const last = Math.min(
      this.#count - 1,
      Math.ceil((scrollTop + clientHeight) / ROW_HEIGHT) + SPARE_ROWS,
    );
    const rows: HTMLElement[] = [];
    for (let i = first; i <= last; i++) {
      const row = this.#options.row(i);
      row.classList.add('row');
      row.classList.toggle('active', i === this.active);
      row.id ||= `row-${this.#options.label}-${i}`.replaceAll(' ', '-');
      row.addEventListener('click', (event) => {
        // Checkboxes, links and buttons in the row handle their own clicks.
        if (event.target instanceof Element && event.target.closest('input, a, button')) return;
        this.activate(i);
        this.#options.onOpen(i);
      });
      if (i === this.active) this.element.setAttribute('aria-activedescendant', row.id);
      rows.push(row);
    }
    this.#rows.style.transform = `translateY(${first * ROW_HEIGHT}px)`;
    this.#rows.replaceChildren(...rows);
    if (last >= first) this.#options.onShown?.(first, last);
  }

  #press(event: KeyboardEvent): void {
    if (event.target !== this.element || event.ctrlKey || event.metaKey || event.altKey) return;
    const page = Math.max(1, Math.floor(this.element.clientHeight / ROW_HEIGHT) - 1);
    const moves: Readonly<Record<string, number>> = {
      ArrowDown: this.active + 1,
      ArrowUp: this.active - 1,
      PageDown: this.active + page,
      PageUp: this.active - page,
      Home: 0,
      End: this.#count - 1,
    };
    const to = moves[event.key];
    if (to !== undefined) this.activate(to);
    else if (event.key === 'Enter') this.#options.onOpen(this.active);
    else if (this.#options.onKey?.(event.key, this.active) !== true) return;
    event.preventDefault();
  }
}
