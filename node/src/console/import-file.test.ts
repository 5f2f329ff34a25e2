import { expect, test } from 'vitest';
import { itemsOf } from './import-file.ts';

test.each([
  ['{"key":"a","value":""}\r{"key":"b","value":""}\r', 'has CR line ends'],
  ['{"key":\r\n', 'is not valid JSON.'],
])('the error for %j names the cause', async (text, problem) => {
  await expect(itemsOf([Buffer.from(text)]).next()).rejects.toThrow(problem);
});
