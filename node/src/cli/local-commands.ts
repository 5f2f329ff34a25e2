// `binnacle up`, `status`, `stop` and `env` share their configuration with the deployment code in
// infra, which imports this package. The entry point therefore provides them.
import type { Program } from '../command-line/commands.ts';

let load: (() => Promise<Program>) | undefined;

export function provideLocalCommands(loader: () => Promise<Program>): void {
  load = loader;
}

export async function localProgram(): Promise<Program> {
  if (load === undefined) throw new Error('the entry point did not provide the local commands');
  return load();
}
