import { expect, test } from 'vitest';
import { FlagReader } from './flag-reader.ts';
import { logRotation } from './log-rotation-config.ts';

function parse(outputs: string, json?: string) {
  const flags = { 'enable-log-rotation': 'true', 'log-outputs': outputs };
  const more = json === undefined ? {} : { 'log-rotation-config-json': json };
  return logRotation(new FlagReader(new Map(Object.entries({ ...flags, ...more }))));
}

const DEFAULT = {
  maxSizeBytes: 100 * 1024 * 1024,
  maxAgeDays: 0,
  maxBackups: 0,
  usesLocalTime: false,
  compresses: false,
};

test('settings match etcd’s', () => {
  expect(logRotation(new FlagReader(new Map()))).toBeUndefined();
  expect(parse('/logs/m1')).toEqual(DEFAULT);
  expect(parse('stderr,logs/m1', '{}')).toEqual(DEFAULT);
  const all =
    '{"maxSize": 1, "maxage": 2, "maxbackups": 3, "localtime": true, "compress": true, "x": null}';
  expect(parse('/logs/m1', all)).toEqual({
    maxSizeBytes: 1024 * 1024,
    maxAgeDays: 2,
    maxBackups: 3,
    usesLocalTime: true,
    compresses: true,
  });
});

test.each(['stdout', 'stderr,a.log,b.log'])('%s cannot be rotated', (outputs) => {
  expect(() => parse(outputs)).toThrow('set --log-outputs to the path of one log file');
});

test.each([
  ['{"maxbackups":4,"compress":', '--log-rotation-config-json: the value is not valid JSON'],
  ['{"maxbackups":"four"}', 'maxbackups must be a whole number, not "four"'],
  ['{"MaxAge":0.25}', 'MaxAge must be a whole number, not 0.25'],
  ['{"compress":0}', 'compress must be true or false, not 0'],
  ['"daily"', 'must be a JSON object'],
  ['{"maxsize": -1}', 'maxsize must be a non-negative number of megabytes'],
])('%s is rejected', (json, reason) => {
  expect(() => parse('/logs/m1', json)).toThrow(reason);
});
