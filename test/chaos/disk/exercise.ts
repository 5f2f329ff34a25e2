// Runs as a separate process on a lossy disk. Executes each line of its standard input and responds
// with `ok`.
import { createInterface } from 'node:readline';
import { RealDisk } from '../../../node/src/foundation/platform/real-disk.ts';

/** Names are relative to the directory given as the argument. */
export type Step =
  | { readonly do: 'write'; readonly name: string; readonly at: number; readonly parts: string[] }
  | { readonly do: 'truncate'; readonly name: string; readonly size: number }
  | { readonly do: 'create' | 'sync' | 'remove' | 'removeDirectory'; readonly name: string }
  | { readonly do: 'makeDirectory' | 'syncDirectory'; readonly name: string }
  | { readonly do: 'rename'; readonly name: string; readonly to: string };

const disk = new RealDisk();
const path = (name: string): string => `${process.argv[2]}/${name}`;

async function withFile(
  name: string,
  mode: 'create' | 'readWrite',
  run: (file: Awaited<ReturnType<RealDisk['open']>>) => Promise<void>,
): Promise<void> {
  const file = await disk.open(path(name), mode);
  try {
    await run(file);
  } finally {
    await file.close();
  }
}

async function perform(step: Step): Promise<void> {
  switch (step.do) {
    case 'write': {
      const [only, ...more] = step.parts.map((part) => Buffer.from(part, 'base64'));
      return withFile(step.name, 'readWrite', (file) =>
        more.length === 0 && only !== undefined
          ? file.writeAt(only, step.at)
          : file.writevAt([only ?? Buffer.alloc(0), ...more], step.at),
      );
    }
    case 'truncate':
      return withFile(step.name, 'readWrite', (file) => file.truncate(step.size));
    case 'create':
      return withFile(step.name, 'create', () => Promise.resolve());
    case 'sync':
      return withFile(step.name, 'readWrite', (file) => file.datasync());
    case 'remove':
      return disk.remove(path(step.name));
    case 'removeDirectory':
      return disk.removeDirectory(path(step.name));
    case 'makeDirectory':
      return disk.makeDirectory(path(step.name));
    case 'syncDirectory':
      return disk.syncDirectory(path(step.name));
    case 'rename':
      return disk.rename(path(step.name), path(step.to));
  }
}

for await (const line of createInterface({ input: process.stdin })) {
  const step = JSON.parse(line) as Step; // written by the test
  const response = await perform(step).then(
    () => 'ok',
    (error: unknown) => (error instanceof Error && 'code' in error ? String(error.code) : 'error'),
  );
  process.stdout.write(`${response}\n`);
}
