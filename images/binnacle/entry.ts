// The image's entry point.
import { provideLocalCommands } from '../../node/src/cli/local-commands.ts';

// As --disable-warning does for node/bin/binnacle: node:ffi is experimental.
process.removeAllListeners('warning').on('warning', (warning) => {
  if (warning.name !== 'ExperimentalWarning') console.warn(String(warning));
});

provideLocalCommands(localCommands);
await import('../../node/src/cli/main.ts');

async function localCommands() {
  return (await import('./up.ts')).localProgram();
}
