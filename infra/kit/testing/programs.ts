// Fake kubectl, pulumi and kind executables on a private PATH. They record their calls.
import { chmodSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { KubernetesObject } from '../../objects/index.ts';

/** Simulates a cluster whose controllers finish instantly: members are ready and Jobs complete. */
const KUBECTL = `
const fs = require('node:fs');
const state = process.env.FAKE_STATE;
const objects = fs.existsSync(state) ? JSON.parse(fs.readFileSync(state, 'utf8')) : {};
const args = process.argv.slice(2);
while (['--kubeconfig', '--context', '-n'].includes(args[0])) args.splice(0, 2);
const [verb, ...rest] = args;
const has = (flag) => rest.includes(flag);
const input = () => JSON.parse(fs.readFileSync(0, 'utf8'));
const key = (o) => o.kind.toLowerCase() + '/' + o.metadata.name;
const save = () => fs.writeFileSync(state, JSON.stringify(objects));
const print = (value) => process.stdout.write(JSON.stringify(value) + '\\n');
const list = (items) => print({ kind: 'List', items });
const condition = [{ type: 'Complete', status: 'True' }];
const served = (o) => {
  if (o.kind === 'Job') {
    const metadata = { ...o.metadata, creationTimestamp: '2026' };
    return { ...o, metadata, status: { conditions: condition } };
  }
  if (o.kind !== 'StatefulSet') return o;
  const { replicas } = o.spec;
  const status = { observedGeneration: 1, replicas, readyReplicas: replicas };
  return { ...o, metadata: { ...o.metadata, generation: 1 }, status };
};
if (verb === 'get' && has('--raw')) {
  if (process.env.FAKE_DOWN) {
    console.error('connection refused');
    process.exit(1);
  }
  print({});
} else if (verb === 'get' && has('-f')) {
  const found = input().items.filter((o) => objects[key(o)]);
  list(found.map((o) => served(objects[key(o)])));
} else if (verb === 'get' && has('-l')) {
  const kinds = rest[0].replace(/s(?=,|$)/g, '').split(',');
  list(Object.values(objects).filter((o) => kinds.includes(o.kind.toLowerCase())).map(served));
} else if (verb === 'get') {
  const found = objects[rest[0] + '/' + rest[1]];
  if (found) print(served(found));
} else if (verb === 'create' && rest[0] === 'namespace') {
  objects['namespace/' + rest[1]] = { kind: 'Namespace', metadata: { name: rest[1] } };
  save();
} else if (verb === 'create' && has('--dry-run=server')) {
  input();
} else if (verb === 'create') {
  // The Job's pod runs at once.
  const job = input();
  const { name } = job.metadata;
  objects[key(job)] = job;
  objects['pod/' + name] = { kind: 'Pod', metadata: { name }, status: { phase: 'Succeeded' } };
  save();
} else if (verb === 'logs') {
  process.stdout.write(process.env.FAKE_POD_LOG + '\\n');
} else if (verb === 'diff') {
  const isChanged = (o) => JSON.stringify(o) !== JSON.stringify(objects[key(o)]);
  const changed = input().items.filter(isChanged);
  for (const o of changed) console.log('~ ' + key(o));
  process.exit(changed.length > 0 ? 1 : 0);
} else if (verb === 'apply') {
  for (const o of input().items) {
    objects[key(o)] = o;
    console.log(key(o) + ' applied');
  }
  save();
} else if (verb === 'delete' && has('-f')) {
  for (const o of input().items) {
    delete objects[key(o)];
    console.log(key(o) + ' deleted');
  }
  save();
} else if (verb === 'delete' && !has('-l')) {
  delete objects[rest[0].toLowerCase() + '/' + rest[1]];
  save();
  console.log(rest[1] + ' deleted');
}
`;

/** Logs its arguments and saves a copy of the stack file. */
const RECORDER = `
const fs = require('node:fs');
const file = process.argv[process.argv.indexOf('--config-file') + 1];
if (process.argv.includes('--config-file')) fs.copyFileSync(file, process.env.FAKE_LOG + '.yaml');
const shown = (word) => (process.env.FAKE_WHOLE_PATHS ? word : word.split('/').pop());
fs.appendFileSync(process.env.FAKE_LOG, process.argv.slice(1).map(shown).join(' ') + '\\n');
`;

export class Programs {
  readonly directory: string;
  readonly environment: Record<string, string>;

  /** @param names the programs to install */
  constructor(directory: string, names: readonly ('kubectl' | 'pulumi' | 'kind' | 'npm')[]) {
    this.directory = directory;
    mkdirSync(join(directory, 'bin'));
    this.environment = {
      PATH: join(directory, 'bin'),
      FAKE_STATE: join(directory, 'objects.json'),
      FAKE_LOG: join(directory, 'calls.log'),
    };
    for (const name of names) {
      const path = join(directory, 'bin', name);
      writeFileSync(path, `#!${process.execPath}\n${name === 'kubectl' ? KUBECTL : RECORDER}`);
      chmodSync(path, 0o755);
    }
  }

  /** The recorded calls to pulumi, kind and npm. */
  get calls(): string[] {
    const { FAKE_LOG = '' } = this.environment;
    return existsSync(FAKE_LOG) ? readFileSync(FAKE_LOG, 'utf8').trim().split('\n') : [];
  }

  /** The stack file from the last pulumi call. */
  get stackFile(): string {
    return readFileSync(`${this.environment['FAKE_LOG']}.yaml`, 'utf8');
  }

  /** The cluster's objects, by `kind/name`. */
  get objects(): Record<string, KubernetesObject> {
    const { FAKE_STATE = '' } = this.environment;
    if (!existsSync(FAKE_STATE)) return {};
    // Written by the fake kubectl.
    return JSON.parse(readFileSync(FAKE_STATE, 'utf8')) as Record<string, KubernetesObject>;
  }
}
