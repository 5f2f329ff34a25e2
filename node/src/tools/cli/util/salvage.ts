// `binnacle util salvage`: saves what is readable in damaged data directories as a snapshot file.
import { randomBytes } from 'node:crypto';
import { rename, rm, writeFile } from 'node:fs/promises';
import { printable } from '../../../foundation/base/index.ts';
import type { Salvage } from '../../../operations/recovery/salvage/salvage.ts';
import type { Command } from '../../terminal/commands.ts';
import { UsageError } from '../../terminal/errors.ts';
import { textFlag } from '../../terminal/flags.ts';

export const SALVAGE: Command = {
  name: 'salvage',
  parameters: '<data-dir>…',
  summary: 'Save the readable data of damaged members as a snapshot, and list the lost keys',
  examples: ['binnacle util salvage /var/lib/binnacle --output salvaged.db'],
  flags: [
    textFlag('output', '', 'Path to the snapshot file to create.'),
    textFlag(
      'wal-dir',
      '',
      "Path to the first member's WAL directory, if it is outside its data directory.",
    ),
  ],
  async run(dataDirs, flags) {
    const output = flags.text('output');
    if (dataDirs.length === 0) throw new UsageError('salvage needs at least one data directory');
    if (output === '') throw new UsageError('required flag(s) "output" not set');
    const { pathsOf, requireMember, requireFile, tool } =
      await import('../../../operations/recovery/offline/world.ts');
    const { appendDigest } = await import('../../../operations/recovery/offline/snapshot-file.ts');
    const { salvage } = await import('../../../operations/recovery/salvage/salvage.ts');
    const utility = tool();
    const members = dataDirs.map((dataDir, i) =>
      pathsOf(dataDir, i === 0 ? flags.text('wal-dir') : ''),
    );
    for (const paths of members) {
      await requireMember(utility, paths);
      await requireFile(utility, paths.dataDir);
    }
    if (await utility.world.disk.exists(output))
      throw new Error(`${output} already exists. Choose another --output`);
    const partial = `${output}.part`;
    await rm(partial, { force: true });
    try {
      const newRootPassword = () => saveNewPassword(`${output}.root-password`);
      const result = await salvage({ ...utility, newRootPassword }, members, partial);
      await appendDigest(partial, { flush: true });
      await rename(partial, output);
      process.stdout.write(`${reportLines(result, output).join('\n')}\n`);
    } finally {
      await rm(partial, { force: true });
    }
  },
};

/** Returns its hash. */
async function saveNewPassword(path: string): Promise<Uint8Array> {
  const password = randomBytes(24).toString('base64url');
  await rm(path, { force: true });
  await writeFile(path, password, { mode: 0o600, flag: 'wx', flush: true });
  process.stdout.write(`Saved a new password for the user root to ${path}.\n`);
  const { hashSync } = await import('bcryptjs');
  return Buffer.from(hashSync(password));
}

function reportLines(result: Salvage, output: string): string[] {
  const { revision, keyCount, correctedPages, gaps, lost, warnings } = result;
  const lines = [`Saved ${keyCount} keys at revision ${revision} to ${output}.`];
  if (correctedPages === 1) lines.push('Corrected one flipped bit in 1 page.');
  if (correctedPages > 1)
    lines.push(`Corrected one flipped bit in each of ${correctedPages} pages.`);
  for (const { from, to } of gaps)
    lines.push(`Records are missing between revision ${from} and ${to ?? 'the end'}.`);
  for (const { key, revision: at, revertsTo } of lost.keys) {
    const now = revertsTo === undefined ? 'missing' : `reverts to revision ${revertsTo}`;
    lines.push(`  lost: ${printable(Buffer.from(key).toString())} (revision ${at}, ${now})`);
  }
  if (!lost.isExact)
    lines.push('These names come from the damaged pages, so the list may be wrong or incomplete.');
  for (const warning of warnings) lines.push(`Warning: ${warning}.`);
  if (gaps.length + warnings.length === 0) lines.push('Nothing is lost.');
  return [
    ...lines,
    'Restore the file like a backup: see docs/tasks/disaster-recovery.md#salvage-damaged-databases.',
  ];
}
