import { expect, test } from 'vitest';
import type { AuditPolicy } from '../../server-flags/audit-policy.ts';
import { Level, Policy } from './policy.ts';

const policy = (...rules: AuditPolicy['rules']) => new Policy({ rules });
const one = (key: string) => ({ key, end: '' });

test('the first matching rule applies, and requests that match none are not recorded', () => {
  const { none, metadata, request } = Level;
  const rules = policy(
    { level: 'none', users: ['kube'], verbs: ['get'] },
    { level: 'request', prefixes: ['/config/'] },
    { level: 'metadata', verbs: ['put'] },
  );
  expect(rules.levelOf('kube', ['get'], one('/config/a'))).toBe(none);
  expect(rules.levelOf('', ['get'], one('/config/a'))).toBe(request);
  expect(rules.levelOf('', ['put'], one('/other'))).toBe(metadata);
  expect(rules.levelOf('', ['get'], one('/other'))).toBe(none);
  expect(rules.levelOf('', ['defragment'], undefined)).toBe(none);
});

test('an empty list matches everything, like an omitted one', () => {
  const rules = policy({ level: 'metadata', users: [], verbs: [], prefixes: [] });
  expect(rules.levelOf('x', ['defragment'], undefined)).toBe(Level.metadata);
});

test('a range that overlaps a prefix is not hidden by the rule for other keys', () => {
  const rules = policy({ level: 'metadata', prefixes: ['/secrets/'] }, { level: 'none' });
  const levelOf = (key: string, end: string) => rules.levelOf('', ['get'], { key, end });
  expect(levelOf('/secrets/', '/secrets0')).toBe(Level.metadata);
  expect(levelOf('/a', '/z')).toBe(Level.metadata);
  expect(levelOf('\0', '\0')).toBe(Level.metadata);
  expect(levelOf('/secrets/x', '\0')).toBe(Level.metadata);
  expect(levelOf('/a', '/secrets/')).toBe(Level.none);
  expect(levelOf('/secrets0', '\0')).toBe(Level.none);
  expect(levelOf('/secrets', '')).toBe(Level.none);
});

test('a rule that excludes a prefix does not hide adjacent keys', () => {
  const rules = policy({ level: 'none', prefixes: ['/events/'] }, { level: 'metadata' });
  expect(rules.levelOf('', ['get'], { key: '/events/', end: '/events0' })).toBe(Level.none);
  expect(rules.levelOf('', ['get'], { key: '/events/', end: '/events1' })).toBe(Level.metadata);
});

test('prefixes are text, keys are bytes', () => {
  const rules = policy({ level: 'metadata', prefixes: ['/ü/'] });
  expect(rules.levelOf('', ['get'], one('/\u00c3\u00bc/x'))).toBe(Level.metadata);
});
