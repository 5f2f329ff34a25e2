import { describe, expect, it } from 'vitest';
import { CLUSTER_TEMPLATE, keysForKubernetes, parseClusterConfig } from './file.ts';
import { clusterSchema, compactionFlags, quotaBytes } from './index.ts';

function problemsOf(text: string): string[] {
  try {
    parseClusterConfig(text, 'cluster.yaml');
    return [];
  } catch (error) {
    return (error as Error).message.split('\n'); // it throws nothing else
  }
}

describe('cluster.yaml', () => {
  it('is created with all defaults for a new user', () => {
    expect(parseClusterConfig(CLUSTER_TEMPLATE, 'cluster.yaml')).toEqual(clusterSchema.parse({}));
  });

  it('means three members under mTLS when its sections are empty', () => {
    const text = 'local:\ntls:\nstorage:\nautoCompaction:\n';
    const config = parseClusterConfig(text, 'cluster.yaml');
    expect(config.members).toBe(3);
    expect(config.tls.mode).toBe('mutual');
    expect(config.local).toEqual({
      host: '127.0.0.1',
      clientPort: 2379,
      peerPort: 2380,
      trustBundle: '',
    });
  });

  it.each(['', '\n', '# nothing\n', '---\n'])('is wrong when it is empty: %j', (text) => {
    expect(problemsOf(text)).toEqual([expect.stringContaining('cluster.yaml: is empty; set')]);
  });

  it.each([
    ['members: "3"', 'cluster.yaml:1:1: members: must be the number of members'],
    ['members: 0', 'cluster.yaml:1:1: members: must be the number of members'],
    ['members: 10', 'an integer from 1 to 9 (got 10)'],
    [
      'tls:\n  mode: maybe',
      'cluster.yaml:2:3: tls.mode: must be plain, server or mutual (got "maybe")',
    ],
    ['tls:\n  extraSans:\n    - ok.example\n    - https://x', 'cluster.yaml:4:7: tls.extraSans.1:'],
    ['storage: {quota: 2}', 'storage.quota: must be a size, such as 2GiB (got 2)'],
    ['storage: {quota: 2KiB}', 'must be a size of at least 16MiB'],
    ['local: 5', 'cluster.yaml:1:1: local: must be a mapping'],
    [
      'local:\n  host: 0.0.0.0',
      'cluster.yaml:2:3: local.host: must be an IP address of this machine',
    ],
    ['- 3', 'cluster.yaml: the file: must be a mapping'],
  ])('says where %j is wrong and what to write', (text, expected) => {
    expect(problemsOf(text).join('\n')).toContain(expected);
  });

  it('rejects unknown keys, and suggests the intended one', () => {
    expect(problemsOf('membrs: 3\n')).toEqual([
      'cluster.yaml:1:1: membrs: unknown key; did you mean members?',
    ]);
    expect(problemsOf('members: 3\nlocal:\n  clientport: 1\n')[0]).toBe(
      'cluster.yaml:3:3: local.clientport: unknown key; did you mean clientPort?',
    );
    expect(problemsOf('nodes: 3\n')[0]).toContain('remove it, or use one of name, members,');
    expect(problemsOf('replicaCount: 3\n')[0]).toContain('a key from another chart: use members');
  });

  it('checks keys in nested sections and lists', () => {
    expect(problemsOf('backup: {destination: {s3: {buckt: x}}}')[0]).toContain(
      'did you mean bucket?',
    );
    expect(problemsOf('placement: {tolerations: [{kei: x}]}')[0]).toContain('did you mean key?');
    expect(problemsOf('autoCompaction: {retentoin: 1h}')[0]).toContain('did you mean retention?');
  });

  it('lists the keys that apply only to Kubernetes', () => {
    const text = 'members: 3\ntls: {issuer: self, mode: mutual}\nbackup: {enabled: true}\nimage:\n';
    expect(keysForKubernetes(text)).toEqual(['tls.issuer', 'backup.enabled']);
    expect(keysForKubernetes('audit: {path: stdout, mode: blocking}')).toEqual([]);
    expect(keysForKubernetes(CLUSTER_TEMPLATE)).toEqual([]);
  });

  it('reports the line of a syntax error or duplicate key', () => {
    expect(problemsOf('members: 3\nmembers: 4\n')[0]).toContain(
      'cluster.yaml:2:1: is not valid YAML',
    );
    expect(problemsOf('name: *nowhere\n')[0]).toMatch(/^cluster\.yaml: is not valid YAML: .*alias/);
    expect(problemsOf('members: [3\n')[0]).toMatch(/^cluster\.yaml:\d+:\d+: is not valid YAML/);
  });

  it('requires a retention that matches the compaction mode', () => {
    expect(problemsOf('autoCompaction: {mode: periodic}')[0]).toContain('must be a duration');
    expect(problemsOf('autoCompaction: {mode: periodic, retention: 0}')[0]).toContain('a duration');
    expect(problemsOf('autoCompaction: {mode: revision, retention: 1h}')[0]).toContain('a number');
    expect(problemsOf('autoCompaction: {retention: 1h}')[0]).toContain('no effect with mode: none');
    expect(problemsOf('autoCompaction: {mode: revision, retention: 1000}')).toEqual([]);
  });

  it('rejects overlapping member ports', () => {
    expect(problemsOf('local: {clientPort: 2379, peerPort: 2389}')[0]).toContain('try 2380');
    expect(problemsOf('local: {clientPort: 2379, peerPort: 2379}')).not.toEqual([]);
    expect(problemsOf('local: {clientPort: 2379, peerPort: 2409}')).toEqual([]);
    expect(problemsOf('members: 9\nlocal: {peerPort: 65500}')[0]).toContain('is out of range');
  });
});

describe('flag values', () => {
  it('reads sizes', () => {
    expect(quotaBytes('2GiB')).toBe(2 * 2 ** 30);
    expect(quotaBytes('1.5 GiB')).toBe(1.5 * 2 ** 30);
    expect(quotaBytes('500MB')).toBe(500e6);
    expect(quotaBytes('lots')).toBeNaN();
  });

  it('formats retention as etcd does', () => {
    const flags = (text: string) => compactionFlags(parseClusterConfig(text, 'x'));
    expect(flags('{}')).toEqual({ mode: 'periodic', retention: '0' });
    expect(flags('autoCompaction: {mode: periodic, retention: 2d}')).toEqual({
      mode: 'periodic',
      retention: '2880m',
    });
    expect(flags('autoCompaction: {mode: periodic, retention: 5}').retention).toBe('300m');
    expect(flags('autoCompaction: {mode: revision, retention: 1000}')).toEqual({
      mode: 'revision',
      retention: '1000',
    });
  });
});

it.each([
  ['members:\u00a05\n', 'the file has a no-break space'],
  ['name: a\nmembers:\u00a05\n', 'the file has a no-break space'],
  ['members\u00a0: 5\n', 'the key members.* has a no-break space'],
  ['tls:\n\u00a0\u00a0mode: plain\n', 'the key .*mode has a no-break space'],
  ['podAnnotations: { a: M\ufffdller }\n', 'podAnnotations.a is not valid UTF-8.*Windows-1252'],
  ['n\0a\0m\0e\0:\0 \0a\0', 'the file is not valid UTF-8.*UTF-16'],
])('the error for %j names the cause', (text, problem) => {
  expect(() => parseClusterConfig(text, 'c.yaml')).toThrow(new RegExp(`^c.yaml:.* ${problem}`));
});

it('a no-break space in a comment or a string is neither an error nor blamed for one', () => {
  const text = '# a:\u00a0b\npodAnnotations: { a: "b:\u00a0", c: d\u00a0e }\n';
  expect(parseClusterConfig(text, 'c.yaml').podAnnotations).toEqual({
    a: 'b:\u00a0',
    c: 'd\u00a0e',
  });
  expect(() => parseClusterConfig(`${text}members: x\n`, 'c.yaml')).toThrow(
    /^c\.yaml:3:1: members/,
  );
});
