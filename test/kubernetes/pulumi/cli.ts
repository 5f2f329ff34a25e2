// Sets this process up to run Pulumi's CLI, with a state directory of its own.
import { mkdirSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { engineEnvironment, isBuiltFromSource } from '../../../infra/components/testing/engine.ts';

const standIn = (file: string): string =>
  `'${process.execPath}' '${join(import.meta.dirname, 'stand-ins', file)}'`;

const PLUGINS = {
  'pulumi-language-nodejs': standIn('language-host.ts'),
  'pulumi-resource-docker': standIn('docker-provider.ts'),
  // The SDK's own host of dynamic providers.
  'pulumi-resource-pulumi-nodejs': `node "$(node -p "require.resolve('@pulumi/pulumi/cmd/dynamic-provider')")"`,
};

export function usePulumi(directory: string): void {
  Object.assign(process.env, engineEnvironment(directory));
  if (!isBuiltFromSource) return;
  console.log("  STAND-INS: Pulumi's Docker provider and its launcher of Node.js programs");
  const bin = join(directory, 'bin');
  mkdirSync(bin, { recursive: true });
  for (const [name, command] of Object.entries(PLUGINS))
    writeFileSync(join(bin, name), `#!/bin/sh\nexec ${command} "$@"\n`, { mode: 0o755 });
  process.env['PATH'] = `${bin}${delimiter}${process.env['PATH']}`;
}
