import { expect, test } from 'vitest';
import { parseAuditPolicy } from './audit-policy.ts';

const problems = (text: string): string => {
  try {
    parseAuditPolicy(text, 'policy.yaml');
    return '';
  } catch (error) {
    return (error as Error).message;
  }
};

test('only the level of a rule is required', () => {
  const text = `
rules:
  - level: none # renewals
    verbs: [lease-keep-alive]
  - level: request
    users: [root, '']
    prefixes: [/config/]
  - level: metadata
`;
  expect(parseAuditPolicy(text, 'x').rules).toEqual([
    { level: 'none', verbs: ['lease-keep-alive'] },
    { level: 'request', users: ['root', ''], prefixes: ['/config/'] },
    { level: 'metadata' },
  ]);
});

test.each([
  ['rules:\n  - level: Metadata', /^policy\.yaml:2: rules\[0\]\.level .*did you mean metadata/],
  [
    'rules:\n  - level: metadata\n  - verbs: [get]',
    /^policy\.yaml:3: rules\[1\]\.level .*metadata/,
  ],
  ['rules:\n  - level: none\n    verbs: [put,\n      gte]', /^policy\.yaml:4: .*did you mean get/],
  ['rules:\n  - level: none\n    users: root', /^policy\.yaml:3: .*a list, such as \[root\]/],
  ['rules:\n  - level: none\n    users: [7]', /^policy\.yaml:3: .*put it in quotes/],
  ['rules:\n  - level: none\n    prefix: /a', /^policy\.yaml:3: rules\[0\]\.prefix .*prefixes/],
  ['apiVersion: audit.k8s.io/v1\nrules: [{level: none}]', /^policy\.yaml:1: apiVersion /],
  ['rules: []', /^policy\.yaml:1: rules .*level: metadata/],
  ['', /^policy\.yaml:1: /],
  ['rules:\n  - level: [', /^policy\.yaml:2:\d+: is not valid YAML/],
  ['rules: *none', /^policy\.yaml: ?.*is not valid YAML/],
])('%j is refused with its place and what to write', (text, message) => {
  expect(problems(text)).toMatch(message);
});

test('all errors are reported together', () => {
  expect(problems('rules:\n  - level: x\n  - level: y').split('\n')).toHaveLength(2);
});

test.each(['', '\n', '# no rules yet\n', '---\n'])('the policy %j is reported as empty', (text) => {
  expect(() => parseAuditPolicy(text, 'p.yaml')).toThrow(/^p\.yaml:1: is empty; add a rule/);
});

test('a prefix with an invalid byte is rejected, because it would match no key', () => {
  const text = 'rules:\n  - level: none\n    prefixes: [/M\ufffdller/]\n';
  expect(() => parseAuditPolicy(text, 'p.yaml')).toThrow('p.yaml: rules.0.prefixes.0 is not valid');
});
