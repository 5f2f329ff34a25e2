// `binnacle top`: shows storage and load by prefix and by client. It is read-only.
import { setTimeout as sleep } from 'node:timers/promises';
import { printableLines } from '../../foundation/base/index.ts';
import { UnsupportedError, UsageError } from '../terminal/errors.ts';
import {
  boolFlag,
  durationFlag,
  intFlag,
  textFlag,
  type FlagSpec,
  type Flags,
} from '../terminal/flags.ts';
import { formatOf } from './ctl/format.ts';
import { CLIENT_GLOBALS } from './ctl/session.ts';
import { Members } from './top/members.ts';
import { reportJson } from './top/json.ts';
import { View } from './top/view.ts';
import { JSON_OUT } from '../terminal/output.ts';
import { soleCommand } from '../terminal/program.ts';

const FLAGS: readonly FlagSpec[] = [
  boolFlag(
    'once',
    'Print both tables once and exit. Implied by -o json, or when the output is not a terminal.',
  ),
  durationFlag(
    'interval',
    '2s',
    'Refresh interval, which is also the period over which rates are measured.',
  ),
  textFlag('sort', '', 'Initial sort column, for example size, writes/s or cpu.'),
  intFlag('limit', '20', 'Maximum rows per table with --once. 0 means no limit.'),
  JSON_OUT,
];

export const TOP = soleCommand({
  name: 'top',
  summary: 'Show storage and request load by key prefix and by client',
  description:
    'In the live view, Tab switches between prefixes and clients, and a letter key sorts by its column.',
  examples: [
    'binnacle top',
    {
      caption: 'Print the prefixes with the most writes',
      line: 'binnacle top --once --sort writes/s',
    },
  ],
  flags: FLAGS,
  globals: CLIENT_GLOBALS,
  run: async (_, flags) => {
    const members = new Members(flags);
    try {
      await show(flags, members);
    } finally {
      members.close();
    }
  },
});

async function show(flags: Flags, members: Members): Promise<void> {
  const format = flags.bool('json') ? 'json' : formatOf(flags);
  if (format !== 'simple' && format !== 'json' && format !== 'table')
    throw new UnsupportedError(
      `this command has no ${format} output; omit --write-out, or see --help`,
    );
  const intervalMs = flags.durationMs('interval');
  if (intervalMs < 100) throw new UsageError('--interval must be at least 100ms');
  const view = new View(flags.text('sort'));
  const isLive = format !== 'json' && !flags.bool('once') && process.stdout.isTTY;
  const first = await members.reports();
  if (isLive) {
    const { runLive } = await import('./top/live.ts');
    await runLive(view, members, first, intervalMs);
    return;
  }
  await sleep(intervalMs);
  const reports = await members.reports();
  const limit = flags.number('limit');
  view.take(reports, first);
  const text = format === 'json' ? reportJson(reports, first) : view.text(limit);
  process.stdout.write(`${printableLines(text)}\n`);
}
