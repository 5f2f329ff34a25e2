// The Keys tab: the tree or search results, next to the panel for one key.
import { useEffect, useState } from 'preact/hooks';
import type { Entry, KeyText } from '../messages.ts';
import { Choice } from './choice.tsx';
import { afterDiscarding } from './dialog.tsx';
import { KeyPanel, NewKeyPanel } from './key-panel.tsx';
import { KeyTree } from './key-tree.tsx';
import { go } from './routing.ts';
import { SearchResults, type Search } from './search-results.tsx';
import { SelectionBar } from './selection-bar.tsx';
import { keyFromLabel, keyLabel } from './text.ts';
import { idOf } from './tree-rows.ts';

const MODES = {
  key: 'Key contains',
  value: 'Value contains',
  start: 'Key prefix',
  name: 'Exact key',
} as const;
type Mode = keyof typeof MODES;

function toggled(selected: ReadonlyMap<string, Entry>, entry: Entry): Map<string, Entry> {
  const next = new Map(selected);
  if (!next.delete(idOf(entry))) next.set(idOf(entry), entry);
  return next;
}

export function KeysArea({ argument: chosen }: { argument: KeyText }) {
  const [root, setRoot] = useState('');
  // The most recently opened folder, to which a search can be restricted.
  const [folder, setFolder] = useState('');
  const [search, setSearch] = useState<Search>();
  const [selected, setSelected] = useState<ReadonlyMap<string, Entry>>(new Map());
  const [isCreating, setCreating] = useState(false);
  // Each new key gets an editor of its own.
  const [draft, setDraft] = useState(0);
  useEffect(() => {
    setCreating(false);
    if (chosen === '') document.querySelector<HTMLElement>('.results:not([hidden]) .list')?.focus();
  }, [chosen]);

  const openKey = (key: KeyText): void =>
    afterDiscarding(() => {
      setCreating(false);
      go('keys', key);
    });
  const create = (): void => {
    setDraft(draft + 1);
    setCreating(true);
  };
  const showTree = (prefix: KeyText): void => {
    setSearch(undefined);
    setRoot(prefix);
    setFolder(prefix);
  };
  const submit = (mode: Mode, text: KeyText): void => {
    if (text === '' || mode === 'start') showTree(text);
    else if (mode === 'name') openKey(text);
    else setSearch({ where: mode, text, root, folder, submittedMs: Date.now() });
  };
  const select = (entry: Entry): void => setSelected(toggled(selected, entry));
  const handlers = { onSelect: select, onKey: openKey, onFolder: setFolder, onRoot: showTree };
  return (
    <>
      <section
        class="browser"
        aria-label="All keys"
        onKeyDown={({ key }) => key === 'Escape' && chosen === '' && setSearch(undefined)}
      >
        <SearchForm onSubmit={submit} />
        <SelectionBar
          entries={[...selected.values()]}
          onClear={() => setSelected(new Map())}
          onNew={() => afterDiscarding(create)}
        />
        {search && (
          <SearchResults
            key={search.submittedMs}
            search={search}
            onKey={openKey}
            onClose={() => setSearch(undefined)}
          />
        )}
        <div class="results" hidden={search !== undefined}>
          {root !== '' && <RootBar root={root} onClear={() => showTree('')} />}
          <KeyTree key={root} root={root} chosen={chosen} selected={selected} {...handlers} />
        </div>
      </section>
      {isCreating && <NewKeyPanel key={draft} onClose={(saved) => openKey(saved ?? chosen)} />}
      {!isCreating && chosen !== '' && <KeyPanel key={chosen} name={chosen} />}
    </>
  );
}

const RootBar = ({ root, onClear }: { root: KeyText; onClear: () => void }) => (
  <div class="state">
    <bdi>Prefix {keyLabel(root)}</bdi>
    <button onClick={onClear}>Show all keys</button>
  </div>
);

function SearchForm({ onSubmit }: { onSubmit: (mode: Mode, text: KeyText) => void }) {
  const [mode, setMode] = useState<Mode>('key');
  const [text, setText] = useState('');
  const submit = (event: Event): void => {
    event.preventDefault();
    onSubmit(mode, keyFromLabel(text));
  };
  return (
    <form class="search" role="search" onSubmit={submit}>
      <Choice label="Search mode" options={MODES} value={mode} onChange={setMode} />
      <input
        type="search"
        placeholder="Search ( / )"
        aria-label="Search"
        spellcheck={false}
        autocomplete="off"
        value={text}
        onInput={({ currentTarget }) => setText(currentTarget.value)}
      />
      <button class="primary">Search</button>
    </form>
  );
}
