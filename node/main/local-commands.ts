// Import this file to add the local cluster commands to the command line. They are loaded on demand.
import { provideLocalCommands } from '../src/cli/local-commands.ts';

provideLocalCommands(async () => (await import('../../infra/local/main.ts')).LOCAL);
