import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { fileSink, Notices } from './notices.ts';

it('keeps printing when the log file cannot be written, and resumes logging later', () => {
  const directory = fs.mkdtempSync(join(tmpdir(), 'binnacle-notices-'));
  const file = join(directory, 'logs/supervisor.log');
  const heard: string[] = [];
  const notices = new Notices();
  notices.add(fileSink(file));
  notices.add({ notice: (_level, text) => heard.push(text) });
  notices.info('first'); // a missing directory fails like a full disk
  fs.mkdirSync(join(directory, 'logs'));
  notices.info('second');
  expect(heard).toEqual(['first', 'second']);
  expect(fs.readFileSync(file, 'utf8')).toMatch(/^\S+ info {2}second\n$/);
  fs.rmSync(directory, { recursive: true });
});
