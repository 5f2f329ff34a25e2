// The Health tab: findings and advice, followed by each member's status.
import type { Health, MemberHealth } from '../messages.ts';
import type { Area } from './area.ts';
import { call } from './calls.ts';
import { button, fill, make } from './dom.ts';
import { problemBox } from './problem-box.ts';
import { countText, sizeText, spanText } from './text.ts';

const REFRESH_MS = 10_000;
const DAY_MS = 24 * 3600 * 1000;

export class HealthArea implements Area {
  readonly element = make('div', { className: 'area health-area' });
  readonly #state = make('div', { className: 'bar' });
  readonly #response = make('div', { className: 'answer' });
  #timer = 0;
  #loading = new AbortController();

  constructor() {
    this.element.append(this.#state, this.#response);
  }

  enter(): void {
    if (this.#response.childElementCount === 0)
      fill(this.#response, make('p', { className: 'busy' }, 'Checking members …'));
    void this.#refresh(false);
  }

  leave(): void {
    clearTimeout(this.#timer);
    this.#loading.abort();
  }

  async #refresh(comparesContents: boolean): Promise<void> {
    this.leave();
    const { signal } = (this.#loading = new AbortController());
    const compare = button('Compare member data', () => void this.#refresh(true), {
      title: 'Reads the whole store on each member.',
      disabled: comparesContents,
    });
    fill(
      this.#state,
      compare,
      comparesContents && make('span', { className: 'busy' }, 'Comparing …'),
    );
    try {
      const health = await call<Health>('health', { comparesContents }, { signal });
      if (signal.aborted) return;
      fill(this.#response, ...healthView(health, comparesContents));
    } catch (error) {
      if (signal.aborted) return;
      fill(this.#response, problemBox(error));
    }
    compare.disabled = false;
    fill(this.#state, compare, make('span', {}, `As of ${new Date().toLocaleTimeString()}`));
    // Do not refresh over the result of a comparison.
    if (!comparesContents)
      this.#timer = window.setTimeout(() => void this.#refresh(false), REFRESH_MS);
  }
}

function healthView(health: Health, comparesContents: boolean): HTMLElement[] {
  const { findings, members, backup, secondaryBackup, archive } = health;
  const serious = findings.filter(({ severity }) => severity !== 'note').length;
  const compared = comparesContents ? ' All members have the same data.' : '';
  const verdict =
    serious === 0
      ? make('p', { className: 'verdict good' }, `No problems found.${compared}`)
      : make(
          'p',
          { className: 'verdict' },
          serious === 1 ? '1 problem needs attention.' : `${serious} problems need attention.`,
        );
  const list = make('ul', { className: 'findings' });
  for (const { severity, what, advice } of findings)
    list.append(
      make(
        'li',
        { className: severity },
        make('span', { className: 'severity' }, severity),
        make('div', {}, make('strong', {}, what), make('p', {}, withCommands(advice))),
      ),
    );
  return [
    verdict,
    list,
    make('h2', {}, 'Members'),
    make('div', { className: 'members' }, ...members.map(memberCard)),
    make('h2', {}, 'Backup'),
    make('p', {}, backupText(backup)),
    ...(secondaryBackup ? [make('p', {}, backupText(secondaryBackup, 'secondary backup'))] : []),
    ...(archive === undefined ? [] : [make('p', {}, `The continuous archive is ${archive}.`)]),
  ];
}

/** Renders text between backticks as code. */
function withCommands(text: string): HTMLElement {
  const parts = text.split('`');
  return make('span', {}, ...parts.map((part, i) => (i % 2 === 1 ? make('code', {}, part) : part)));
}

function backupText(backup: Health['backup'], kind = 'backup'): string {
  if (backup === undefined) return 'No backup job has reported a status.';
  const { lastVerifiedMs, lastError } = backup;
  const failure = lastError === undefined ? '' : ` The last attempt failed: ${lastError}`;
  if (lastVerifiedMs === undefined) return `No ${kind} has been verified yet.${failure}`;
  const ago = spanText((Date.now() - lastVerifiedMs) / 1000);
  return `The last verified ${kind} is ${ago} old.${failure}`;
}

function memberCard(member: MemberHealth): HTMLElement {
  const { name, id, endpoint, role, error, certificate } = member;
  const facts = make('dl', {});
  const add = (term: string, ...value: (Node | string)[]): void =>
    facts.append(make('dt', {}, term), make('dd', {}, ...value));
  if (error !== undefined) add('Error', error);
  if (member.version !== undefined) {
    add('Revision', countText(member.revision ?? 0));
    add('Lag', member.behind === 0 ? 'none' : `${countText(member.behind ?? 0)} entries`);
    add('Database', ...databaseText(member));
    if (member.leaderChanges !== undefined)
      add('Leader changes', `${countText(member.leaderChanges)} since start`);
    add('Latency', `${(member.tookMs ?? 0).toFixed(1)} ms`);
    const { binnacleVersion: own, version } = member;
    add('Version', own ? `Binnacle ${own} (etcd API ${version})` : `etcd ${version}`);
  }
  if (certificate !== undefined) {
    const days = Math.floor((certificate.notAfterMs - Date.now()) / DAY_MS);
    add('Certificate', days < 0 ? 'expired' : `expires in ${days} days`);
  }
  return make(
    'article',
    { className: role.replace(' ', '-') },
    make('h3', {}, name === '' ? id || endpoint : name, make('span', { className: 'role' }, role)),
    make('p', { className: 'endpoint' }, endpoint),
    facts,
  );
}

function databaseText({ dbBytes = 0, usedBytes = 0, quotaBytes = 0 }: MemberHealth): Node[] {
  const quota = quotaBytes > 0 ? `, quota ${sizeText(quotaBytes)}` : '';
  const usage = `${sizeText(dbBytes)}, ${sizeText(usedBytes)} in use${quota}`;
  const text = document.createTextNode(usage);
  if (quotaBytes <= 0) return [text];
  const meter = make('meter', { max: quotaBytes, value: dbBytes, ariaLabel: 'Quota usage' });
  meter.high = quotaBytes * 0.8;
  meter.low = quotaBytes * 0.8;
  meter.optimum = 0;
  return [text, meter];
}
