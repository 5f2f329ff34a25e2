// The page's entry point: tabs, navigation and global keyboard shortcuts.
import { render } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import type { About } from '../messages.ts';
import { problemOf } from './calls.ts';
import { isChanging } from './change.tsx';
import { afterDiscarding, Dialog, showDialog, unsaved } from './dialog.tsx';
import { ProblemBox } from './freshness.tsx';
import { HealthArea } from './health-area.tsx';
import { KeysArea } from './keys-area.tsx';
import { LeasesArea } from './leases-area.tsx';
import { LiveArea } from './live-area.tsx';
import { Area, queryClient, read, useQuorum, useRead } from './queries.ts';
import { addressOf, AREA_NAMES, AREAS, go, placeOf, type AreaName } from './routing.ts';
import { keyLabel } from './text.ts';
import { UsageArea } from './usage-area.tsx';

const VIEWS = {
  keys: KeysArea,
  usage: UsageArea,
  live: LiveArea,
  leases: LeasesArea,
  health: HealthArea,
};

/** A backup neither changes nor has members. */
const OF_CLUSTERS = new Set<AreaName>(['live', 'health']);

const HELP = [
  ['1 … 5', 'Switch to that tab'],
  ['/', 'Search'],
  ['↑ ↓ Page Home End', 'Navigate a list'],
  ['→ ←', 'Open or close a folder'],
  ['Enter', 'Open'],
  ['Space', 'Select'],
  ['Ctrl-Enter', 'Save the edit'],
  ['Esc', 'Close'],
];

const showHelp = (): void =>
  showDialog(
    <Dialog title="Keyboard">
      <dl class="keyboard">
        {HELP.map(([key, what]) => [
          <dt>
            <kbd>{key}</kbd>
          </dt>,
          <dd>{what}</dd>,
        ])}
      </dl>
    </Dialog>,
  );

/** @returns in `visited`, the last argument of each area that has been shown */
function usePlace() {
  const [{ name, argument }, setPlace] = useState(placeOf(location.hash));
  const visited = useRef<Partial<Record<AreaName, string>>>({}).current;
  visited[name] = argument;
  document.title = `${keyLabel(argument) || AREAS[name]} – Binnacle`;
  window.onhashchange = ({ oldURL, newURL }) => {
    if (unsaved.discard === undefined) return setPlace(placeOf(location.hash));
    history.replaceState(null, '', oldURL);
    afterDiscarding(() => {
      history.replaceState(null, '', newURL);
      setPlace(placeOf(location.hash));
    });
  };
  return { current: name, visited };
}

function App() {
  const { current, visited } = usePlace();
  const { data: about, failureReason } = useRead(read<About>('about', {}, Infinity));
  const quorum = useQuorum();
  // Reads that were slow during an outage would otherwise pause for long after it.
  const isAvailable = quorum.failureReason === null && quorum.data?.isStale !== true;
  useEffect(() => void queryClient.invalidateQueries({}, { cancelRefetch: false }), [isAvailable]);
  if (about === undefined)
    return failureReason && <ProblemBox problem={problemOf(failureReason)} />;
  const areas = AREA_NAMES.filter((name) => about.source === undefined || !OF_CLUSTERS.has(name));
  return (
    <>
      <header class="top">
        <span class="brand" title={`Binnacle ${about.version}`}>
          Binnacle
        </span>
        <nav aria-label="Areas">
          {areas.map((name) => (
            <a
              href={addressOf(name, name === 'live' ? visited.live : '')}
              aria-current={name === current ? 'page' : undefined}
            >
              {AREAS[name]}
            </a>
          ))}
        </nav>
        <Identity {...about} />
        <button title="Keyboard" aria-label="Keyboard" onClick={showHelp}>
          ?
        </button>
      </header>
      {about.source !== undefined && (
        <p class="source" role="status">
          This is {about.source}, not a running cluster. It is read-only.
        </p>
      )}
      {areas
        .filter((name) => name in visited)
        .map((name) => {
          const View = VIEWS[name];
          const isShown = name === current;
          return (
            <Area.Provider key={name} value={{ isShown, isWritable: about.isWritable }}>
              <main class={`${name}-area`} hidden={!isShown}>
                <View argument={visited[name]!} />
              </main>
            </Area.Provider>
          );
        })}
    </>
  );
}

function Identity({ endpoints, user, isWritable, source }: About) {
  const [first = '', ...others] = source === undefined ? endpoints : [];
  return (
    <>
      <span class="where" title={endpoints.join('\n')}>
        {first.replace(/^\w+:\/\//, '')}
        {others.length > 0 && ` and ${others.length} more`}
        {user !== '' && ` as ${user}`}
      </span>
      <span class={isWritable ? 'mode writes' : 'mode'}>
        {isWritable ? 'read-write' : 'read-only'}
      </span>
    </>
  );
}

window.onbeforeunload = (event) => {
  if (unsaved.discard !== undefined || isChanging()) event.preventDefault();
};

window.onkeydown = (event) => {
  const { target, key, ctrlKey, metaKey, altKey } = event;
  const isTyping =
    target instanceof Element && target.matches('input:not([type=checkbox]), textarea, select');
  if (isTyping || ctrlKey || metaKey || altKey || document.querySelector('dialog[open]')) return;
  const link = document.querySelectorAll<HTMLElement>('.top nav a')[Number(key) - 1];
  const search = document.querySelector<HTMLInputElement>('main:not([hidden]) [type=search]');
  if (link !== undefined) link.click();
  else if (key === '?') showHelp();
  else if (key === '/' && search !== null) {
    search.focus();
    search.select();
  } else if (key === 'Escape' && placeOf(location.hash).name === 'keys') go('keys');
  else return;
  event.preventDefault();
};

queryClient.mount();
render(<App />, document.querySelector('#page')!);
