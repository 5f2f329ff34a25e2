import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import type { ImageArchive } from '../archive.ts';
import { TAR_ENVIRONMENT } from '../testing/tar.ts';
import { withSharedLayers } from './image.ts';

function layerOf(contents: string, mtimeSeconds: number): Buffer {
  const directory = mkdtempSync(join(tmpdir(), 'binnacle-layer-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  writeFileSync(join(directory, 'file'), contents);
  utimesSync(join(directory, 'file'), mtimeSeconds, mtimeSeconds);
  return execFileSync('tar', ['-cf', '-', '-C', directory, 'file'], { env: TAR_ENVIRONMENT });
}

const imageOf = (...layers: Buffer[]): ImageArchive => ({
  config: { architecture: 'amd64', created: '', config: {} },
  id: '',
  tags: [],
  layers,
  files: new Map(),
});

test('the drop-in image gets the layers of the image, whatever their timestamps', () => {
  const shared = layerOf('server', 1);
  const rebuilt = layerOf('server', 2);
  const top = layerOf('links', 2);
  expect(rebuilt.equals(shared)).toBe(false);
  expect(withSharedLayers(imageOf(rebuilt, top), imageOf(shared)).layers).toEqual([shared, top]);
});

test('a drop-in image from other sources, or without its own layer, is rejected', () => {
  const image = imageOf(layerOf('server', 1));
  const other = imageOf(layerOf('another server', 1), layerOf('links', 1));
  for (const dropIn of [other, image])
    expect(() => withSharedLayers(dropIn, image)).toThrow('does not extend the Binnacle image');
});
