// The Keys tab: the tree or search results, next to the panel for one key.
import type { KeyText } from '../messages.ts';
import type { Area, Shell } from './area.ts';
import { CallError, call } from './calls.ts';
import { button, choice, fill, make } from './dom.ts';
import { KeyPanel } from './key-panel.ts';
import { KeyTree } from './key-tree.ts';
import { problemBox } from './problem-box.ts';
import { SearchResults } from './search-results.ts';
import { Selection } from './selection.ts';
import { SelectionBar } from './selection-bar.ts';
import { keyLabel } from './text.ts';
import { afterDiscarding, hasUnsavedEdit } from './unsaved.ts';

const WHERE = {
  key: 'Key contains',
  value: 'Value contains',
  start: 'Key prefix',
  name: 'Exact key',
} as const;

export class KeysArea implements Area {
  readonly element = make('div', { className: 'area keys-area' });
  readonly #shell: Shell;
  readonly #tree: KeyTree;
  readonly #panel: KeyPanel;
  readonly #results: SearchResults;
  readonly #selection = new Selection(() => this.#bar.update());
  readonly #bar: SelectionBar;
  readonly #text = make('input', {
    type: 'search',
    placeholder: 'Search ( / )',
    ariaLabel: 'Search',
    spellcheck: false,
    autocomplete: 'off',
  });
  readonly #where = choice(WHERE, 'Search mode');
  readonly #notice = make('div', { className: 'notice', role: 'status' });
  /** The most recently opened folder, to which a search can be restricted. */
  #folder: KeyText = '';
  #isLoaded = false;

  constructor(shell: Shell) {
    this.#shell = shell;
    this.#tree = new KeyTree({
      selection: this.#selection,
      onKey: (key) => shell.go('keys', key),
      onFolder: (prefix) => (this.#folder = prefix),
      onLine: ({ isStale }) => this.#showStatus(isStale),
      onProblem: (error) => void this.#explain(error),
    });
    this.#results = new SearchResults({
      onKey: (key) => shell.go('keys', key),
      onClose: () => this.#endSearch(),
      onStale: (isStale) => this.#showStatus(isStale),
    });
    this.#panel = new KeyPanel({
      about: shell.about,
      onClose: () => shell.go('keys'),
      onDelete: (key) => this.#bar.confirmDelete([{ kind: 'key', key }]),
      onCreated: (key) => {
        void this.#reload();
        shell.go('keys', key);
      },
      onLease: (lease) => shell.go('leases', lease),
    });
    this.#bar = new SelectionBar({
      selection: this.#selection,
      isWritable: shell.about.isWritable,
      onNew: () => afterDiscarding(() => this.#panel.create()),
      onChanged: () => {
        if (!hasUnsavedEdit()) this.#panel.close();
        void this.#reload();
      },
    });
    this.element.append(
      make(
        'section',
        { className: 'browser', ariaLabel: 'All keys' },
        this.#form(),
        this.#notice,
        this.#bar.element,
        this.#results.element,
        this.#tree.element,
      ),
      this.#panel.element,
    );
    this.element.onkeydown = (event) => {
      const { key, target } = event;
      const isTyping = target instanceof HTMLInputElement || target instanceof HTMLTextAreaElement;
      if (key !== 'Escape' || isTyping) return;
      event.preventDefault();
      if (!this.#panel.element.hidden) shell.go('keys');
      else this.#endSearch();
    };
  }

  enter(argument: KeyText): void {
    if (!this.#isLoaded) {
      this.#isLoaded = true;
      void this.#reload();
    }
    this.#tree.mark(argument === '' ? undefined : argument);
    if (argument === '') {
      this.#panel.close();
      this.#tree.focus();
    } else {
      void this.#panel.show(argument);
      void this.#tree.reveal();
    }
  }

  leave(): void {
    this.#panel.close();
    this.#results.stop();
  }

  search(): void {
    this.#text.focus();
    this.#text.select();
  }

  #form(): HTMLElement {
    const form = make(
      'form',
      { className: 'search', role: 'search' },
      this.#where,
      this.#text,
      button('Search', () => form.requestSubmit(), { className: 'primary' }),
    );
    form.onsubmit = (event) => {
      event.preventDefault();
      this.#search();
    };
    return form;
  }

  #search(): void {
    const text = this.#text.value;
    // The option values are the record's keys.
    const where = this.#where.value as keyof typeof WHERE;
    if (text === '') return this.#endSearch();
    if (where === 'name') return this.#shell.go('keys', text);
    if (where === 'start') {
      this.#results.close();
      void this.#reload(text);
      return;
    }
    this.#tree.element.hidden = true;
    this.#results.start({ text, where, prefix: '', folder: this.#folder });
  }

  #endSearch(): void {
    this.#results.close();
    this.#tree.element.hidden = false;
    this.#tree.refresh();
    void this.#tree.reveal();
  }

  async #reload(prefix: KeyText = ''): Promise<void> {
    this.#notice.replaceChildren();
    this.#folder = prefix;
    this.#endSearch();
    await this.#tree.load(prefix);
    void this.#tree.reveal();
    if (!this.#tree.isEmpty || this.#notice.childElementCount > 0) return;
    const { isWritable } = this.#shell.about;
    const hint = isWritable
      ? 'Select New key to create one.'
      : 'To create one, run: binnacle ctl put greeting hello';
    fill(
      this.#notice,
      make(
        'p',
        { className: 'empty' },
        prefix === '' ? `There are no keys yet. ${hint}` : 'No keys have this prefix.',
      ),
    );
  }

  /** Shows a user with limited permissions the prefixes that they can read. */
  async #explain(error: unknown): Promise<void> {
    const box = problemBox(error);
    fill(this.#notice, box);
    if (!(error instanceof CallError) || error.problem.kind !== 'rights') return;
    const prefixes = await call<KeyText[]>('rights').catch(() => []);
    if (prefixes.length === 0) return;
    const links = prefixes.map((prefix) =>
      button(keyLabel(prefix), () => void this.#reload(prefix)),
    );
    box.append(make('div', { className: 'bar' }, 'You can read', ...links));
  }

  #showStatus(isStale: boolean): void {
    if (isStale)
      fill(
        this.#notice,
        make(
          'p',
          { className: 'problem quorum' },
          'There is no quorum. This data comes from a single member and may be stale.',
        ),
      );
  }
}
