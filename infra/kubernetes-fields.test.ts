import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { FIELDS_FILE, fieldsText } from './kubernetes-fields.ts';

test('the Kubernetes field names are up to date (npm run generate)', () => {
  expect(readFileSync(FIELDS_FILE, 'utf8')).toBe(fieldsText());
});
