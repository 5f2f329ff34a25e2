// The errors were recorded from etcd 3.7.3, except that for a negative size.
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
  expect(() => parse(outputs)).toThrow(
    '--log-outputs requires a single file path when --log-rotate-config-json is defined',
  );
});

const FIELD = 'Go struct field logRotationConfig.Logger';
test.each([
  [
    '{"maxbackups":4,"compress":',
    'improperly formatted log rotation config: unexpected end of JSON input',
  ],
  ['{compress}', 'improperly formatted log rotation config: '],
  ['{"maxbackups":"four"}', `cannot unmarshal string into ${FIELD}.maxbackups of type int`],
  ['{"MaxAge":0.25}', `cannot unmarshal number 0.25 into ${FIELD}.maxage of type int`],
  ['{"compress":0}', `cannot unmarshal number into ${FIELD}.compress of type bool`],
  ['"daily"', 'cannot unmarshal string into Go value of type embed.logRotationConfig'],
  ['{"maxsize": -1}', 'maxsize must be a non-negative number of megabytes'],
])('%s is rejected', (json, reason) => {
  expect(() => parse('/logs/m1', json)).toThrow(reason);
});
