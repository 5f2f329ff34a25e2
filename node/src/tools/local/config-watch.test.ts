import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { clusterSchema } from '../../operations/cluster-config/index.ts';
import { ConfigWatch, conflictsWithState } from './config-watch.ts';
import { Notices } from './notices.ts';
import { newState } from './state.ts';
import { Paths } from './paths.ts';

const FIVE = 'members: 5\n';
const state = newState(clusterSchema.parse({ members: 5 }), 'token');
let directory: string;
let file: string;
let heard: string[];
let watch: ConfigWatch;

beforeEach(() => {
  directory = fs.mkdtempSync(join(tmpdir(), 'binnacle-watch-'));
  file = join(directory, 'cluster.yaml');
  fs.writeFileSync(file, FIVE);
  heard = [];
  const notices = new Notices();
  notices.add({ notice: (level, text) => heard.push(`${level}: ${text}`) });
  watch = new ConfigWatch(new Paths(directory), FIVE, clusterSchema.parse({ members: 5 }), notices);
});
afterEach(() => fs.rmSync(directory, { recursive: true }));

const look = (): number | undefined => watch.poll(state)?.members;

it('applies an edit once it is unchanged for two polls', () => {
  fs.writeFileSync(file, 'members: 3\n');
  expect([look(), look(), look()]).toEqual([undefined, 3, undefined]);
  expect(heard).toEqual([]);
});

it('reports an invalid edit once, and changes nothing', () => {
  fs.writeFileSync(file, 'members: five\n');
  expect([look(), look(), look()]).toEqual([undefined, undefined, undefined]);
  expect(heard).toEqual([expect.stringContaining('error: cluster.yaml:1:1: members: must be')]);
});

it.each([
  ['is empty', ''],
  ['has nothing but comments', '# members: 5\n'],
  ['was cut off before it says how many members there are', 'name: binnacle\n'],
  ['was cut off before that number', 'name: binnacle\nmembers:'],
])('changes nothing when the file %s, and says so once', (_, text) => {
  fs.writeFileSync(file, text);
  expect([look(), look(), look()]).toEqual([undefined, undefined, undefined]);
  expect(heard).toEqual([expect.stringMatching(/^error: cluster\.yaml: .*members: 5/)]);
  expect(heard[0]).toContain('keeps running with its previous configuration');
});

it('says once that the file cannot be read, and reads it when it can', () => {
  fs.rmSync(file);
  fs.mkdirSync(file);
  expect([look(), look(), look()]).toEqual([undefined, undefined, undefined]);
  expect(heard).toEqual([expect.stringMatching(/^error: .*is a directory/)]);
  fs.rmdirSync(file);
  fs.writeFileSync(file, 'members: 4\n');
  expect([look(), look()]).toEqual([undefined, 4]);
});

it('waits for the contents of a file that reappears empty', () => {
  fs.rmSync(file);
  look();
  fs.writeFileSync(file, '');
  expect(look()).toBeUndefined();
  fs.writeFileSync(file, 'members: 4\n');
  expect([look(), look()]).toEqual([undefined, 4]);
  expect(heard).toEqual([]);
});

it('reports the line of an immutable setting', () => {
  const text = 'members: 7\nlocal:\n  clientPort: 4000\n';
  const moved = clusterSchema.parse({ members: 7, local: { clientPort: 4000 } });
  const [problem] = conflictsWithState(text, state, moved);
  expect(problem).toContain('cluster.yaml:3: local.clientPort: is 4000, but');
  expect(problem).toContain('Set it back to 2379');
  const withoutTls = clusterSchema.parse({ members: 5, tls: { mode: 'plain' } });
  expect(conflictsWithState('members: 5\ntls: {mode: plain}', state, withoutTls)).toHaveLength(1);
  expect(conflictsWithState('members: 7', state, clusterSchema.parse({ members: 7 }))).toEqual([]);
});

it('applies an edit that was saved as UTF-16', () => {
  fs.writeFileSync(file, '\uFEFFmembers: 3\r\n', 'utf16le');
  expect([look(), look()]).toEqual([undefined, 3]);
});

it('reports invalid bytes once, with the key', () => {
  fs.writeFileSync(file, 'members: 3\nname: Müller\n', 'latin1');
  expect([look(), look(), look()]).toEqual([undefined, undefined, undefined]);
  expect(heard).toEqual([expect.stringMatching(/cluster\.yaml: name .*Windows-1252/)]);
});

it.each([
  ['extraFlags: [--max-txn-opz=1]', /:2: extraFlags: .*did you mean --max-txn-ops/],
  ['extraFlags: [--max-txn-ops=many]', /:2: extraFlags: .*many/],
  ['tls:\n  mode: mutual\n\tcaGeneration: 2', /^cluster.yaml:4:1: .*with a tab; use spaces$/],
  ['local: {clientPort: "2379"}', /local.clientPort: .*remove the quotes/],
])('rejects %j with its cause, until it is corrected', (line, cause) => {
  fs.writeFileSync(file, FIVE + line);
  expect([look(), look(), look()]).toEqual([undefined, undefined, undefined]);
  expect(watch.rejection).toMatch(cause);
  fs.writeFileSync(file, FIVE);
  expect([look(), look(), watch.rejection]).toEqual([undefined, 5, '']);
});
