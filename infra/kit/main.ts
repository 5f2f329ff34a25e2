// Entry point of `npm run kit`.
import { runProgram } from '../../node/src/terminal/commands.ts';
import { kitProgram, type Arguments } from './arguments.ts';
import { deploy } from './deploy.ts';
import { settingsFile, withEngine } from './deployment.ts';
import { runLocally } from './local-target.ts';
import { requirePlace } from './place.ts';
import { terminal } from '../../node/src/kubectl/screen.ts';
import { takeDown } from './down.ts';
import { makeBackup, restore, showStatus } from './operations.ts';

const OPERATIONS = { status: showStatus, backup: makeBackup, restore };

async function run(args: Arguments): Promise<number> {
  if (args.target === 'local') return runLocally(args, terminal);
  switch (args.command) {
    case 'up':
    case 'scale':
    case 'rotate':
      return deploy(await withEngine(args), terminal);
    case 'down':
      return takeDown(await withEngine(args), terminal);
    case 'status':
    case 'backup':
    case 'restore':
      await requirePlace(args, settingsFile(args).read(), terminal);
      return OPERATIONS[args.command](args, terminal);
  }
}

await runProgram(kitProgram(run), process.argv.slice(2));
