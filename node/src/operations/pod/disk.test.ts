import { mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { SILENT_LOGGER } from '../../foundation/base/index.ts';
import type { DataMark } from '../kubernetes/index.ts';
import { realWorld } from '../../foundation/platform/index.ts';
import { Wal } from '../../store/storage/index.ts';
import { encode } from '../../foundation/wire/index.ts';
import { Metadata } from '../../foundation/wire/gen/etcdserver.ts';
import { buildConfig, dataPaths } from '../../store/server-flags/index.ts';
import { Volume } from './disk.ts';

const world = realWorld();
const NODE = 0xabcn;
let directory: string;
let volume: Volume;
let walDir: string;

beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'binnacle-volume-'));
  const config = buildConfig(new Map([['data-dir', join(directory, 'data')]]));
  walDir = dataPaths(config).walDir;
  volume = new Volume(config, world, SILENT_LOGGER);
});
afterEach(() => rm(directory, { recursive: true }));

async function makeLog(hasBegun = true): Promise<void> {
  await mkdir(join(directory, 'data', 'member', 'snap'), { recursive: true });
  const metadata = encode(Metadata, { nodeId: NODE, clusterId: 0xc1n });
  const wal = await Wal.create(world.disk, walDir, metadata, { logger: SILENT_LOGGER });
  if (hasBegun) await wal.save({ term: 1, vote: NODE, commit: 0 }, [], true);
  await wal.close();
}
const DATA = { kind: 'data', memberId: NODE, clusterId: 0xc1n, generation: 1, hasLeft: false };

test('a volume is empty, partly initialized, or has data', async () => {
  expect(await volume.inspect()).toEqual({ kind: 'empty' });
  await mkdir(join(directory, 'data', 'member'), { recursive: true });
  expect(await volume.inspect()).toEqual({ kind: 'empty' });
  await mkdir(join(directory, 'data', 'member', 'snap'));
  await writeFile(join(directory, 'data', 'member', 'snap', 'db'), 'x');
  expect(await volume.inspect()).toEqual({ kind: 'partial' });
  await makeLog();
  expect(await volume.inspect()).toEqual(DATA);
});

test('an unused log counts as partly initialized', async () => {
  await makeLog(false);
  expect(await volume.inspect()).toEqual({ kind: 'partial' });
});

test('it reports the generation of its data', async () => {
  await volume.setGeneration(3);
  await makeLog();
  expect(await volume.inspect()).toEqual({ ...DATA, generation: 3 });
});

test('a member that left is distinguished from its successor', async () => {
  await makeLog();
  await volume.markLeft(0x1n);
  expect(await volume.inspect()).toEqual(DATA);
  await volume.markLeft(NODE);
  expect(await volume.inspect()).toEqual({ ...DATA, hasLeft: true });
  // It has restarted as the only member of another cluster.
  await volume.setGeneration(2);
  expect(await volume.inspect()).toEqual({ ...DATA, generation: 2 });
});

test('it remembers which data the cluster state has confirmed', async () => {
  await makeLog();
  const data = { clusterId: 0xc1n, generation: 1 };
  expect(await volume.isRecorded(data)).toBe(false);
  await volume.markRecorded(data);
  expect(await volume.isRecorded(data)).toBe(true);
  // A restore or recovery must be recorded again.
  expect(await volume.isRecorded({ ...data, generation: 2 })).toBe(false);
  expect(await volume.isRecorded({ ...data, clusterId: 0xc2n })).toBe(false);
});

const copies = async (): Promise<string[]> =>
  (await readdir(directory))
    .filter((name) => name.startsWith('old-'))
    .map((name) => join(directory, name));
// Names of copies have it.
const nextMillisecond = () => new Promise((resolve) => setTimeout(resolve, 2));

const OWN = { clusterId: 0xc1n, generation: 1 };

async function setAside(joined?: DataMark, make = makeLog): Promise<string | undefined> {
  await nextMillisecond();
  await make();
  const aside = await volume.setAside(joined);
  expect(await volume.inspect()).toEqual({ kind: 'empty' });
  return aside;
}

test('data from before a recovery or restore outlives every later one', async () => {
  expect(await volume.setAside()).toBeUndefined();
  const unique = [
    await setAside({ ...OWN, generation: 2 }),
    await setAside({ ...OWN, generation: 3 }),
    await setAside({ ...OWN, clusterId: 0xc2n }),
    await setAside(),
  ];
  const newest = await setAside(OWN);
  expect(await copies()).toEqual([...unique, newest]);
});

test('data whose writes the cluster has is kept only until there is newer data', async () => {
  for (let i = 0; i < 3; i++) {
    const aside = await setAside(OWN);
    expect(await copies()).toEqual([aside]);
  }
});

test('a failed start leaves no copy, and replaces none', async () => {
  const aside = await setAside(OWN);
  expect(await setAside(OWN, () => makeLog(false))).toBeUndefined();
  expect(await copies()).toEqual([aside]);
});

test('unreadable data is kept', async () => {
  const damaged = await setAside(OWN, async () => {
    await makeLog();
    const [name = ''] = await readdir(walDir);
    await writeFile(join(walDir, name), new Uint8Array(64).fill(0xff));
  });
  const newest = await setAside(OWN);
  expect(await copies()).toEqual([damaged, newest]);
});

test('a log with a damaged head is not mistaken for an empty volume', async () => {
  await makeLog();
  const [name = ''] = await readdir(walDir);
  await writeFile(join(walDir, name), new Uint8Array(64).fill(0xff));
  await expect(volume.inspect()).rejects.toThrow(name);
});

test('a volume is blank until anything is written to it', async () => {
  await mkdir(join(directory, 'lost+found'));
  await volume.inspect();
  expect(await volume.isBlank()).toBe(true);
  await writeFile(join(directory, 'audit.log'), '');
  expect(await volume.isBlank()).toBe(false);
});
