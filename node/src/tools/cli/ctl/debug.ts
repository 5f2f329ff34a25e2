// --debug: prints the settings as environment variables. grpc-trace.ts enables connection tracing.
import { boolFlag, type FlagSpec, type Flags } from '../../terminal/flags.ts';

export const DEBUG: FlagSpec = boolFlag(
  'debug',
  'Log settings, connections and calls to standard error.',
);

const SECRETS: readonly string[] = ['password', 'auth-jwt-token'];
const printed = new WeakSet<Flags>();

/** Prints once per command. Secrets are masked, because debug output is often shared. */
export function printSettings(flags: Flags, specs: readonly FlagSpec[]): void {
  if (printed.has(flags)) return;
  printed.add(flags);
  const names = specs.map(({ name }) => name).sort();
  for (const name of names) {
    const variable = `ETCDCTL_${name.toUpperCase().replaceAll('-', '_')}`;
    process.stderr.write(`${variable}=${masked(name, flags.text(name))}\n`);
  }
}

function masked(name: string, value: string): string {
  if (name === 'user') return value.replace(/:.*/s, ':***');
  return value !== '' && SECRETS.includes(name) ? '***' : value;
}
