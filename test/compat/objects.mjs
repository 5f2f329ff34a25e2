// objects.mjs helm|pulumi OLD MAIN VALUES: prints each Kubernetes object that an upgrade with the
// same values would replace, delete or orphan, and each permission that it adds. It exits with
// status 1 if there is one.
import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs';
import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';
import { isDeepStrictEqual } from 'node:util';
import { isKnownBreak } from './known-breaks.mjs';
import { newPermissions } from './permissions.mjs';

const [kind, old, main, values] = process.argv.slice(2);
const yaml = createRequire(`${old}/package.json`)('yaml');
const problems = [];

// All other StatefulSet fields are immutable.
const MUTABLE = [
  'replicas',
  'ordinals',
  'template',
  'updateStrategy',
  'minReadySeconds',
  'persistentVolumeClaimRetentionPolicy',
];
const withoutKeys = (object, keys) =>
  Object.fromEntries(Object.entries(object ?? {}).filter(([key]) => !keys.includes(key)));

/** The properties that an upgrade must not change. */
function lasting({ kind, spec, roleRef, type, data }) {
  if (kind === 'StatefulSet') {
    const pod = spec.template.spec;
    const claims = spec.volumeClaimTemplates.map(({ metadata }) => metadata.name);
    return {
      ...withoutKeys(spec, MUTABLE),
      'place of the data': pod.containers.map(({ args = [], volumeMounts }) => [
        args.filter((arg) => /^--(data|wal)-dir/.test(arg)),
        volumeMounts.filter(({ name }) => claims.includes(name)),
      ]),
      'selector matches the pods': Object.entries(spec.selector.matchLabels).every(
        ([key, value]) => spec.template.metadata.labels[key] === value,
      ),
    };
  }
  if (kind === 'Service') {
    const ports = spec.ports.map(({ name, port }) => `${name} ${port}`).sort();
    return { selector: spec.selector, type: spec.type, clusterIP: spec.clusterIP, ports };
  }
  if (kind === 'PersistentVolumeClaim') return withoutKeys(spec, ['resources']);
  // Its selector follows its name.
  if (kind === 'Job') return {};
  if (kind === 'Secret') return { type, keys: Object.keys(data ?? {}).sort() };
  return { roleRef, selector: spec?.selector ?? spec?.podSelector };
}

/** Objects that pods create and look up by name, such as the CA Secret. A Role lists them. */
const made = ({ rules = [] }) =>
  rules.flatMap(({ resources, resourceNames = [] }) =>
    resourceNames.map((name) => `${resources} ${name}`),
  );

function compare(name, before, after) {
  if (after === undefined) return void problems.push(`removed: ${name}`);
  const now = made(after);
  for (const each of made(before))
    if (!now.includes(each)) problems.push(`${name}: pods no longer look for ${each}`);
  const [was, is] = [lasting(before), lasting(after)];
  for (const key of new Set([...Object.keys(was), ...Object.keys(is)]))
    if (!isDeepStrictEqual(was[key], is[key]))
      problems.push(
        `${name}: ${key} was ${JSON.stringify(was[key])}, is ${JSON.stringify(is[key])}`,
      );
}

function comparePermissions(before, after) {
  problems.push(...newPermissions(before, after).map((one) => `new permission: ${one}`));
}

/** Jobs and rollout gates hold no state, and are named after a hash that includes the image. */
const withoutHashes = (...args) =>
  execFileSync(...args).replaceAll(/-(rollout|reconcile|bind|image)-[0-9a-f]{8}\b/g, '-$1');

function helm() {
  const render = (checkout, file, ...flags) => {
    const args = [
      'template',
      'binnacle',
      `${checkout}/helm/binnacle`,
      '-n',
      'shop',
      '--kube-version',
      '1.33.0',
      '-f',
      file,
      ...flags,
    ];
    const text = withoutHashes(`${process.env.CACHE}/bin/helm`, args, {
      encoding: 'utf8',
      stdio: ['ignore', 'pipe', 'pipe'],
      maxBuffer: 1e9,
    });
    return new Map(
      yaml
        .parseAllDocuments(text)
        .map((each) => each.toJS())
        .filter(Boolean)
        .map((each) => [`${each.kind} ${each.metadata.name}`, each]),
    );
  };
  const [before, after] = [render(old, values), render(main, values)];
  for (const [name, object] of before) compare(name, object, after.get(name));
  const flag = '--set=renderJobs=true';
  const [had, has] = [render(old, values, flag), render(main, values, flag)];
  for (const [name, object] of had)
    if (object.kind === 'Job') compare(`${name} with renderJobs`, object, has.get(name));
  comparePermissions([...had.values()], [...has.values()]);
  // helm upgrade --reuse-values gives the new chart all values of the old one, defaults among them.
  const all = `${process.cwd()}/reused.yaml`;
  fs.writeFileSync(
    all,
    JSON.stringify(
      merged(
        yaml.parse(fs.readFileSync(`${old}/helm/binnacle/values.yaml`, 'utf8')),
        yaml.parse(fs.readFileSync(values, 'utf8')),
      ),
    ),
  );
  render(main, all);
}

const isSection = (value) => typeof value === 'object' && value !== null && !Array.isArray(value);
const merged = (a, b) =>
  isSection(a) && isSection(b)
    ? Object.fromEntries(
        [...new Set([...Object.keys(a), ...Object.keys(b)])].map((key) => [
          key,
          key in b ? merged(a[key], b[key]) : a[key],
        ]),
      )
    : b;

function pulumi() {
  const run = (checkout) =>
    JSON.parse(
      withoutHashes(
        ['node/bin/node', 'node_modules/.bin/node']
          .map((path) => `${checkout}/${path}`)
          .find(fs.existsSync),
        [fileURLToPath(new URL('program.mjs', import.meta.url)), checkout, values],
        {
          encoding: 'utf8',
          stdio: ['ignore', 'pipe', 'pipe'],
          maxBuffer: 1e9,
        },
      ),
    );
  const [before, after] = [run(old), run(main)];
  for (const {
    urns: [urn],
    inputs,
  } of before.resources) {
    // `urns` has the resource's name and its aliases.
    const next = after.resources.find(({ urns }) => urns.includes(urn));
    if (next === undefined) problems.push(`removed without an alias: ${urn}`);
    else if (inputs.kind !== undefined) {
      compare(urn.split('::').slice(2).join(' '), inputs, next.inputs);
      const [was, is] = [inputs, next.inputs].map(
        ({ kind, metadata }) => `${kind} ${metadata.namespace}/${metadata.name}`,
      );
      if (was !== is) problems.push(`${urn}: was ${was}, is ${is}`);
    }
  }
  const objectsOf = ({ resources }) =>
    resources.map(({ inputs }) => inputs).filter(({ kind }) => kind);
  comparePermissions(objectsOf(before), objectsOf(after));
  for (const output of before.outputs)
    if (!after.outputs.includes(output)) problems.push(`removed: output ${output} of the stack`);
}

try {
  ({ helm, pulumi })[kind]();
} catch (error) {
  problems.push(
    `rejected: ${String(error.stderr || error.stack)
      .trim()
      .split('\n')
      .slice(-6)
      .join('\n')}`,
  );
}
const breaks = problems.filter((problem) => !isKnownBreak(old, problem));
for (const problem of breaks) console.log(problem);
process.exitCode = breaks.length > 0 ? 1 : 0;
