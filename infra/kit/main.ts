// Entry point of `npm run kit`.
import { runProgram } from '../../node/src/terminal/commands.ts';
import { kitProgram, type Arguments } from './arguments.ts';
import { deploy } from './deploy.ts';
import { withEngine } from './deployment.ts';
import { runLocally } from './local-target.ts';
import { terminal } from '../../node/src/kubectl/screen.ts';
import { takeDown } from './down.ts';
import { operate } from './operations.ts';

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
      return operate(args, terminal);
  }
}

await runProgram(kitProgram(run), process.argv.slice(2));
