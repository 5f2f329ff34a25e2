// `binnacle util rebuild`: makes a member copy another's database at its next start.
import { exactly, type Command } from '../../terminal/commands.ts';
import { UsageError } from '../../terminal/errors.ts';
import { textFlag } from '../../terminal/flags.ts';

export const REBUILD: Command = {
  name: 'rebuild',
  parameters: '<data-dir>',
  summary: "Replace a member's database with another member's at its next start",
  examples: ['binnacle util rebuild /var/lib/binnacle --from m2'],
  flags: [textFlag('from', '', 'Name or peer URL of the member whose data is correct.')],
  async run(args, flags) {
    const [dataDir = ''] = exactly(args, 'rebuild', '<data-dir>');
    const from = flags.text('from');
    if (from === '') throw new UsageError('required flag(s) "from" not set');
    const { pathsOf, requireMember, tool } =
      await import('../../../operations/recovery/offline/world.ts');
    const { Quarantine } = await import('../../../store/integrity/index.ts');
    const utility = tool();
    await requireMember(utility, pathsOf(dataDir));
    await new Quarantine(utility.world, { dataDir, walDir: '' }).request(from);
    process.stdout.write(
      `Restart the member. It then copies the database of ${from}, and keeps its own as member/corrupt-TIME.db.\n`,
    );
  },
};
