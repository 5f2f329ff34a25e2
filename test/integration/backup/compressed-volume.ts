// The kit's own backup volume, sized relative to a database that compresses to a quarter.
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, type TestContext } from 'vitest';
import type { KitBackup } from '../../../node/src/operations/cluster-config/index.ts';
import { mountSmallDisk, unmount } from '../../support/small-disk.ts';
import { startKitPod, type Settings } from './kit-pod.ts';

const VALUE_BYTES = 500_000;

export async function startVolume(
  stack: AsyncDisposableStack,
  { skip }: TestContext,
  copies: number,
) {
  const pod = await startKitPod(stack);
  const write = async (prefix: string, count: number, randomShare: number): Promise<void> => {
    for (let i = 0; i < count; i++) {
      const value = Buffer.alloc(VALUE_BYTES);
      randomBytes(VALUE_BYTES * randomShare).copy(value);
      await pod.client.put(`${prefix}/${i}`, value);
    }
  };
  await write('base', 8, 0.25);
  const path = join(pod.directory, 'volume');
  mkdirSync(path);
  const refusal = mountSmallDisk(path, Math.ceil(copies * 8 * VALUE_BYTES));
  skip(refusal !== undefined, `a tmpfs cannot be mounted: ${refusal}`);
  stack.defer(() => unmount(path));
  const settings = { destination: { kind: 'volume', path }, pruneWhenFull: true } as const;
  return {
    pod,
    path,
    write,
    configure: (more: Partial<KitBackup>, secondary?: Settings) =>
      pod.configure({ ...settings, ...more }, secondary),
    resize: (bytes: number) => execFileSync('mount', ['-o', `remount,size=${bytes}`, path]),
    stored: () =>
      readdirSync(path)
        .filter((name) => name.includes('.snapshot'))
        .sort(),
    async succeed(...args: string[]): Promise<string> {
      const { code, stdout, stderr } = await pod.run(args);
      expect(code, stderr).toBe(0);
      return stdout + stderr;
    },
  };
}
