import { describe, expect, it } from 'vitest';
import { z } from 'zod';
import { checkConfig, clusterSchema, quantityValue, VERSION, warningsOf } from './index.ts';
import packageJson from '../../../../package.json' with { type: 'json' };
import { cronProblem } from './cron.ts';

/** `path: message`, one a line. */
function problemsOf(value: unknown): string {
  const result = checkConfig(value);
  if (result.success) return '';
  return result.error.issues.map((each) => `${each.path.join('.')}: ${each.message}`).join('\n');
}

const s3 = (more: object) => ({
  backup: { enabled: true, destination: { kind: 's3', s3: { bucket: 'backups', ...more } } },
});

describe('a configuration is rejected', () => {
  it.each<[string, unknown, string]>([
    ['old words', { tls: { mode: 'off' } }, 'tls.mode: use mode: plain instead of off'],
    ['a YAML boolean', { tls: { mode: false } }, 'tls.mode: use mode: plain instead of off'],
    ['old words', { autoCompaction: { mode: false } }, 'mode: use mode: none instead of off'],
    ['an issuer', { tls: { issuer: 'letsencrypt' } }, 'must be self, cert-manager or provided'],
    ['no Secrets', { tls: { issuer: 'provided' } }, 'tls.provided.peerSecret: is required'],
    [
      'a CA of others',
      { tls: { issuer: 'cert-manager', certManager: { issuerName: 'own' }, caGeneration: 2 } },
      'caGeneration: has no effect with your own CA',
    ],
    ['a domain', { tls: { clusterDomain: 'cluster.local.' } }, 'without a trailing dot'],
    ['a schedule', { tls: { renewal: { schedule: 'daily' } } }, 'a cron schedule with five fields'],
    ['a schedule', { backup: { schedule: '0 25 * * *' } }, '25 is not a valid hour; use 0 to 23'],
    [
      'cron’s other Sunday, which Kubernetes refuses',
      { backup: { schedule: '0 3 * * 7' } },
      'backup.schedule: invalid schedule: 7 is not a valid day of the week; use 0 to 6 (Sunday is 0)',
    ],
    ['a bucket', s3({ bucket: '' }), 'backup.destination.s3.bucket: is required'],
    ['a bucket', s3({ bucket: 's3://backups/shop' }), 'must be a bucket name'],
    ['a key', s3({ kmsKeyId: 'abc' }), 'has no effect unless serverSideEncryption is aws:kms'],
    ['an endpoint', s3({ endpoint: 's3.example.com' }), 'must be a URL'],
    [
      'two destinations',
      { backup: { enabled: true, destination: { s3: { bucket: 'backups' } } } },
      'destination.kind: is volume, but s3.bucket is set',
    ],
    [
      'two destinations',
      {
        backup: {
          enabled: true,
          destination: { kind: 's3', s3: { bucket: 'abc' }, volume: { existingClaim: 'x' } },
        },
      },
      'destination.kind: is s3, but volume.existingClaim is set',
    ],
    ['retention', { backup: { retention: { count: 0 } } }, 'must be a number of backups'],
    ['a quota', { storage: { size: '1Gi', quota: '2GiB' } }, 'does not fit on a volume of 1Gi'],
    ['a size', { storage: { size: '8GiB' } }, 'Kubernetes quantity, such as 8Gi (Gi, not GiB)'],
    ['a size', { storage: { size: '1Mi' } }, 'must be at least 128Mi'],
    [
      'a template',
      { storage: { size: '8Gi', templateSize: '9Gi' } },
      'templateSize: exceeds storage.size (8Gi)',
    ],
    [
      'a budget',
      { members: 5, disruptionBudget: { maxUnavailable: 3 } },
      'would allow loss of quorum: 5 members tolerate 2 unavailable; set it to 2 or less',
    ],
    [
      'a budget',
      { disruptionBudget: { maxUnavailable: 2 } },
      '3 members tolerate 1 unavailable; set it to 1',
    ],
    ['a quantity', { resources: { requests: { cpu: 'lots' } } }, 'greater than zero, such as 250m'],
    [
      'a number',
      { resources: { requests: { cpu: 0 } } },
      'must be a Kubernetes quantity greater than zero',
    ],
    [
      'a request',
      { resources: { requests: { memory: '4Gi' } } },
      'resources.requests.memory: 4Gi exceeds the limit of 2Gi',
    ],
    [
      'a request of the job',
      { reconcile: { resources: { requests: { memory: '1Gi' } } } },
      'reconcile.resources.requests.memory: 1Gi exceeds the limit of 256Mi',
    ],
    [
      'a memory limit in thousandths of a byte',
      { resources: { limits: { memory: '512m' } } },
      'resources.limits.memory: 512m is too little memory for the pods to run; set 192Mi or more. The suffix m means thousandths of a byte, and Mi mebibytes',
    ],
    ['a small member', { resources: { limits: { memory: '64Mi' } } }, 'set 192Mi or more'],
    ['a small job', { reconcile: { resources: { limits: { memory: 256 } } } }, '96Mi or more'],
    ['a small backup', { backup: { resources: { limits: { memory: '32Mi' } } } }, '96Mi or more'],
    ['a port', { service: { nodePort: 30000 } }, 'has no effect with type: ClusterIP'],
    ['ranges', { service: { loadBalancerSourceRanges: ['10.0.0.0/8'] } }, 'type is LoadBalancer'],
    ['a range', { service: { loadBalancerSourceRanges: ['x'] } }, 'must be a CIDR range'],
    ['a flag', { extraFlags: ['heartbeat-interval=1'] }, 'must be --name=value'],
    ['a flag of ours', { extraFlags: ['--data-dir=/x'] }, '--data-dir is managed by Binnacle'],
    ['a flag of ours', { extraFlags: ['--initial-cluster=x'] }, 'extraFlags.0: --initial-c'],
    ['a registry', { image: { registry: 'https://x' } }, 'no https://'],
    ['a repository', { image: { repository: 'Binnacle' } }, 'a lowercase repository'],
    ['a digest', { image: { digest: 'sha256:12' } }, '64 hexadecimal digits'],
    [
      'a label',
      { monitoring: { serviceMonitor: { labels: { a: 'b c' } } } },
      'must be at most 63 letters',
    ],
    ['a label', { monitoring: { serviceMonitor: { labels: { a: true } } } }, 'quote numbers'],
    ['a taint', { placement: { tolerations: [{ effect: 'Never' }] } }, 'NoSchedule, Prefer'],
    ['a name', { name: 'Binnacle' }, 'lowercase letters'],
    ['a name', { name: 'a'.repeat(41) }, 'at most 40 characters'],
    ['a clash', { local: { peerPort: 2379 } }, 'overlaps the client ports'],
    ['a key', { replicas: 3 }, 'Unrecognized key'],
  ])('for %s in %j', (_, value, expected) => {
    expect(problemsOf(value)).toContain(expected);
  });
});

describe('a configuration is accepted', () => {
  it.each<[string, unknown]>([
    ['empty sections', { tls: null, backup: { destination: null } }],
    [
      'plain with an issuer that has no Secrets yet',
      { tls: { mode: 'plain', issuer: 'provided' } },
    ],
    ['backups that are switched off', { backup: { destination: { kind: 's3' } } }],
    ['one member, and a budget that lets it blocks draining', { members: 1 }],
    ['a drain that is forbidden', { disruptionBudget: { maxUnavailable: 0 } }],
    ['etcd’s own flags', { extraFlags: ['--heartbeat-interval=200', '--log-level=debug'] }],
  ])('with %s', (_, value) => {
    expect(problemsOf(value)).toBe('');
  });

  it('with a warning for unusual settings', () => {
    const warnings = (value: object) => warningsOf(clusterSchema.parse(value)).join('\n');
    expect(warnings({})).toBe('');
    expect(warnings({ members: 4 })).toContain('tolerate no more failures than 3');
    expect(warnings({ members: 9 })).toContain('each write waits for 5 of 9');
    expect(warnings({ storage: { size: '3Gi' } })).toContain('too small for a second copy');
    expect(warnings({ tls: { mode: 'plain' } })).toContain('any client');
    expect(warnings({ tls: { caLifetimeDays: 30 } })).toContain(
      'capped at the CA lifetime of 30 days',
    );
    expect(warnings({ disruptionBudget: { maxUnavailable: 0 } })).toContain('blocks draining');
    expect(warnings({ image: { tag: 'latest' } })).toContain('a different image at any time');
  });
});

describe('schedules', () => {
  it.each(['0 */6 * * *', '17 3 * * *', '@daily', '*/5 0-6,12 1 jan-mar MON', '0 0 * * 0,6'])(
    'takes %s',
    (text) => expect(cronProblem(text)).toBeUndefined(),
  );
  it.each([
    '',
    '* * * *',
    '60 * * * *',
    '* * 0 * *',
    '*/0 * * * *',
    '5-1 * * * *',
    '@often',
    'a * * * *',
    '0 0 * * 5-7',
  ])('refuses %j', (text) => expect(cronProblem(text)).toBeDefined());
});

describe('the schema', () => {
  it('can be written as JSON schema, with a description for each key', () => {
    const json = z.toJSONSchema(clusterSchema, { io: 'input' }) as JsonSchema;
    const undescribed: string[] = [];
    walk(json, '', (path, { description }) => {
      if (description === undefined) undescribed.push(path);
    });
    expect(undescribed.filter((path) => !path.startsWith('.placement.tolerations'))).toEqual([]);
  });

  it('deploys the version of the package', () => {
    expect(VERSION).toBe(packageJson.version);
  });

  it('reads quantities', () => {
    expect(['1', '250m', '1.5Gi', '2k', '8GiB', ''].map(quantityValue)).toEqual([
      ...[1, 0.25, 1.5 * 2 ** 30, 2000, NaN, NaN],
    ]);
  });
});

interface JsonSchema {
  readonly description?: string;
  readonly properties?: Readonly<Record<string, JsonSchema>>;
}

function walk(
  schema: JsonSchema,
  path: string,
  visit: (path: string, schema: JsonSchema) => void,
): void {
  for (const [key, each] of Object.entries(schema.properties ?? {})) {
    visit(`${path}.${key}`, each);
    walk(each, `${path}.${key}`, visit);
  }
}
