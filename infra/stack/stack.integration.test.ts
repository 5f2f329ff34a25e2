import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as pulumi from '@pulumi/pulumi';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { ownArchitecture } from '../../images/architecture.ts';
import { parse } from 'yaml';
import {
  capture,
  stackConfig,
  type CaptureOptions,
  type Registration,
} from '../components/testing/capture.ts';
import { VERSION } from '../../node/src/operations/cluster-config/index.ts';
import { deploy } from './program.ts';
import { clusterShape } from '../../node/src/operations/cluster-config/shape.ts';
import { outputsOf } from './outputs.ts';

vi.mock('./outputs.ts', { spy: true });

const file = (name: string): string =>
  fs.readFileSync(new URL(`../${name}`, import.meta.url), 'utf8');

const run = (text: string, options: CaptureOptions = {}) =>
  capture(deploy, { config: stackConfig(parse(text) as Record<string, unknown>), ...options });

const find = (resources: readonly Registration[], type: string, name?: string): Registration =>
  resources.find((each) => each.type === type && each.name === (name ?? each.name))!;

let home: string;
beforeEach(() => {
  home = fs.mkdtempSync(join(tmpdir(), 'binnacle-stack-'));
  vi.stubEnv('KUBECONFIG', '');
  vi.stubEnv('HOME', home);
  vi.stubEnv('PATH', home); // without the machine's kubectl and docker
});
afterEach(() => {
  vi.unstubAllEnvs();
  fs.rmSync(home, { recursive: true });
});

function kubeconfig(contexts: readonly string[]): void {
  fs.mkdirSync(join(home, '.kube'));
  const text = JSON.stringify({ contexts: contexts.map((name) => ({ name })) });
  fs.writeFileSync(join(home, '.kube/config'), text);
}

describe('the stack’s configuration', () => {
  it('follows the platform that the API groups show, unless it is set', async () => {
    const script = `#!/bin/sh\necho '{"groupVersion":"security.openshift.io/v1"}'\n`;
    fs.writeFileSync(join(home, 'kubectl'), script, { mode: 0o755 });
    kubeconfig(['dev']);
    const members = async (more: string) =>
      JSON.stringify(
        find((await run(`context: dev\n${more}`)).resources, 'kubernetes:apps/v1:StatefulSet')
          .inputs,
      );
    expect(await members('')).not.toContain('runAsUser');
    expect(await members('platform: generic')).toContain('runAsUser');
  });

  it('has every cluster key except the local ones', async () => {
    const { resources } = await run('members: 5\ntls: {mode: plain}\nname: etcd\nnamespace: shop');
    const members = find(resources, 'kubernetes:apps/v1:StatefulSet');
    expect(members.inputs).toMatchObject({
      metadata: { name: 'etcd', namespace: 'shop' },
      spec: { replicas: 5 },
    });
    await expect(run('local: {clientPort: 1}')).rejects.toThrow('binnacle:local: unknown key');
  });

  it('accepts the strings that `pulumi config set` writes', async () => {
    const { resources } = await capture(deploy, { config: { 'binnacle:members': '5' } });
    expect(find(resources, 'kubernetes:apps/v1:StatefulSet').inputs).toMatchObject({
      spec: { replicas: 5 },
    });
  });

  it.each([
    ['membrs: 3', 'binnacle:membrs: unknown key; did you mean members?'],
    ['tls.mode: plain', 'pulumi config set --path tls.mode'],
    ['members: three', 'binnacle:members: must be the number of members'],
    ['tls: {mod: plain}', 'binnacle:tls.mod: unknown key; did you mean mode?'],
    ['build: {enabeld: true}', 'binnacle:build.enabeld: unknown key; did you mean'],
    ['build: {enabled: "true"}', 'binnacle:build.enabled: must be true or false'],
    ['tls: mutual', 'binnacle:tls: must be a mapping'],
    ['members: 0', 'members: must be the number of members'],
    ['backup: {enabled: true, destination: {kind: s3}}', 's3.bucket: is required'],
    ['build: {enabled: maybe}', 'binnacle:build.enabled: must be true or false'],
    ['namespace: "No"', 'binnacle:namespace: must be the name of a namespace'],
  ])('refuses %s', async (text, message) => {
    const error = await run(text).catch((thrown: unknown) => thrown);
    expect(String(error)).toContain(message);
    // Pulumi prints only these errors without a stack trace.
    expect(pulumi.RunError.isInstance(error)).toBe(true);
  });

  it.each([
    ['members: 3', true],
    ['image: {tag: mine}', true],
    ['image: {registry: localhost}', false],
    ['image: {registry: registry.example.com}', false],
    ['image: {repository: registry.example.com/store}', false],
  ])('%s warns that the image has no source: %s', async (text, isWarned) => {
    using warn = vi.spyOn(console, 'warn').mockReturnValue(); // where Pulumi logs without an engine
    await run(text);
    expect(warn.mock.calls.join().includes('--path build.registry')).toBe(isWarned);
  });

  it('uses the named context, and updates ConfigMaps in place', async () => {
    kubeconfig(['dev', 'prod']);
    const { resources } = await run('context: prod');
    expect(find(resources, 'pulumi:providers:kubernetes').inputs).toMatchObject({
      context: 'prod',
      enableConfigMapMutable: 'true',
    });
    const { resources: others } = await run('context: ""');
    expect(find(others, 'pulumi:providers:kubernetes').inputs).not.toHaveProperty('context');
  });

  it('checks in a preview that the kubeconfig has the context', async () => {
    kubeconfig(['dev', 'prod']);
    await expect(run('context: nope')).rejects.toThrow(
      /^binnacle:context: there is no context nope in \S+; use one of dev, prod$/,
    );
    // Nothing to look at: the provider may find its cluster by itself.
    vi.stubEnv('KUBECONFIG', '/nowhere');
    expect((await run('context: nope')).resources).not.toEqual([]);
  });

  it('adopts only the objects that a destroyed stack retained', async () => {
    const { resources } = await run('backup: {enabled: true}');
    const adopting = find(resources, 'pulumi:providers:kubernetes', 'kubernetes-adopting');
    expect(adopting.inputs).toMatchObject({ upsertExistingObjects: 'true' });
    const objects = resources.filter(({ type }) => type.startsWith('kubernetes:'));
    const adopted = objects.filter(({ provider }) => provider.startsWith(adopting.urn));
    expect(adopted.map(({ type }) => type)).toEqual(['kubernetes:core/v1:PersistentVolumeClaim']);
    expect(objects.filter(({ retainOnDelete }) => retainOnDelete)).toEqual(adopted);
    const other = find(resources, 'pulumi:providers:kubernetes', 'kubernetes');
    expect(other.inputs).not.toHaveProperty('upsertExistingObjects', 'true');
  });

  it('is typed in Pulumi.yaml as far as Pulumi has types, with the program’s defaults', () => {
    const project = parse(file('Pulumi.yaml')) as {
      name: string;
      runtime: unknown;
      config: Record<string, { type: string; default: unknown }>;
    };
    expect(project.name).toBe('binnacle');
    expect(project.runtime).toEqual({ name: 'nodejs', options: { typescript: false } });
    const defaults = clusterShape.parse({}) as Record<string, unknown>;
    for (const [key, { default: value }] of Object.entries(project.config))
      if (key in defaults) expect(value, key).toBe(defaults[key]);
  });

  it.each(['kind', 'kubernetes'])('of stack %s is right', async (stack) => {
    const { config } = parse(file(`stack/templates/${stack}.yaml`)) as {
      config: Record<string, unknown>;
    };
    const values = Object.entries(config).map(([key, value]) => [
      key.replace('binnacle:', ''),
      value,
    ]);
    const own = Object.fromEntries(values) as Record<string, object>;
    own['build'] = { ...own['build'], enabled: false, registry: '' };
    const { resources } = await run(JSON.stringify(own), { stack });
    expect(find(resources, 'kubernetes:apps/v1:StatefulSet')).toBeDefined();
  });
});

describe('a stack that is deployed', () => {
  const update = (text: string, settingsId: string | undefined) => {
    const outputs = {
      endpoint: 'https://binnacle',
      ...(settingsId !== undefined && { settingsId }),
    };
    const registered: string[] = [];
    const onRegister = (names: readonly string[]) => registered.push(...names);
    vi.mocked(outputsOf).mockResolvedValueOnce(outputs);
    return run(text, { onRegister }).then(
      (captured) => captured.outputs['settingsId'],
      (error: unknown) => (registered.includes('kubernetes') ? 'changed' : String(error)),
    );
  };
  /** What Pulumi passes without a settings file. */
  const DEFAULTS = '{namespace: default, context: "", name: binnacle, members: 3}';

  it.each([
    ['a new file', 'settingsId: b', 'a', 'pulumi config set settingsId a'],
    ['a new file, after 0.4.0', 'settingsId: b', undefined, 'pulumi config rm settingsId'],
    ['a file without the ID', 'members: 5', 'a', 'pulumi config set settingsId a'],
    ['no file', DEFAULTS, '', 'image.registry localhost'],
    ['no file, after 0.4.0', DEFAULTS, undefined, 'npm run settings'],
  ])('rejects %s before it changes anything', async (_, text, deployed, advice) => {
    expect(await update(text, deployed)).toContain(advice);
  });

  it.each([
    ['its own file', '{settingsId: a, members: 5}', 'a', 'a'],
    ['its file from 0.4.0', 'members: 5', undefined, ''],
    ['the defaults that it had', DEFAULTS, 'none', 'none'],
    ['its first settings', 'members: 5', 'none', ''],
  ])('accepts %s', async (_, text, deployed, recorded) => {
    expect(await update(text, deployed)).toBe(recorded);
  });
});

describe('the image of another stack', () => {
  const from = (outputs: Record<string, string>) => {
    vi.mocked(outputsOf).mockResolvedValueOnce({}).mockResolvedValueOnce(outputs);
    return run('build: {fromStack: binnacle-image/v1, registry: unused.example}');
  };

  it('is deployed by its digest, without a build', async () => {
    const pushed = { image: `r.example:5000/team/store@sha256:${'1'.repeat(64)}`, commit: 'abc' };
    const { resources, outputs } = await from(pushed);
    expect(outputs).toMatchObject(pushed);
    expect(resources.filter(({ type }) => type.includes('Image'))).toEqual([]);
  });

  it('must be in a registry', async () => {
    await expect(from({ image: 'localhost/binnacle:1' })).rejects.toThrow('has no pushed image');
  });
});

describe('the image for kind', () => {
  const BUILT = 'pulumi-nodejs:dynamic/binnacle:Image';
  let directory: string;
  beforeEach(() => {
    directory = fs.mkdtempSync(join(tmpdir(), 'binnacle-kind-'));
    fs.mkdirSync(join(directory, 'application'));
    fs.writeFileSync(join(directory, 'Dockerfile'), 'FROM scratch\n');
    fs.writeFileSync(join(directory, 'application/a.mjs'), 'one');
    fs.writeFileSync(join(directory, `node-${ownArchitecture()}`), '');
  });
  afterEach(() => {
    vi.unstubAllEnvs();
    fs.rmSync(directory, { recursive: true });
  });

  const build = (isPreview = false, more: object = {}, image: object = {}) =>
    run(
      JSON.stringify({
        image,
        build: { enabled: true, context: directory, kindCluster: 'test', ...more },
      }),
      {
        isPreview,
        outputsOf: (type, { image }) => (type === BUILT && !isPreview ? { reference: image } : {}),
      },
    );
  const imageIn = (resources: readonly Registration[]): unknown =>
    find(resources, BUILT).inputs['image'];

  it('has a tag derived from its contents', async () => {
    const first = imageIn((await build()).resources);
    expect(first).toMatch(new RegExp(`^localhost/binnacle:${VERSION}-[0-9a-f]{12}$`));
    expect(imageIn((await build()).resources)).toBe(first);
    fs.writeFileSync(join(directory, 'application/a.mjs'), 'two');
    const { resources } = await build();
    expect(imageIn(resources)).not.toBe(first);
    const members = JSON.stringify(find(resources, 'kubernetes:apps/v1:StatefulSet').inputs);
    expect(members).toContain(`"image":"${String(imageIn(resources))}"`);
  });

  it('is what the members run, whatever the image keys point to', async () => {
    const image = { tag: 'mine', digest: `sha256:${'0'.repeat(64)}`, pullPolicy: 'Always' };
    const { resources } = await build(false, {}, image);
    expect(imageIn(resources)).toMatch(/^localhost\/binnacle:mine-/);
    const members = JSON.stringify(find(resources, 'kubernetes:apps/v1:StatefulSet').inputs);
    expect(members).toContain(`"image":"${String(imageIn(resources))}"`);
    expect(members).not.toContain('"imagePullPolicy":"Always"');
  });

  it('is built for build.platform from build.base, once the context has that Node', async () => {
    const other = ownArchitecture() === 'amd64' ? 'arm64' : 'amd64';
    const keys = { platform: `linux/${other}`, base: 'mirror/debian:12' };
    await expect(build(false, keys)).rejects.toThrow(`--image --platform linux/${other}`);
    fs.writeFileSync(join(directory, `node-${other}`), '');
    const { resources } = await build(false, keys);
    expect(find(resources, BUILT).inputs).toMatchObject({
      platform: `linux/${other}`,
      buildArgs: { TARGETARCH: other, BASE: 'mirror/debian:12' },
    });
    expect(imageIn(resources)).not.toBe(imageIn((await build()).resources));
  });

  it('is not needed for a preview', async () => {
    const { resources } = await build(true);
    expect(find(resources, 'kubernetes:apps/v1:StatefulSet').inputs).toMatchObject({
      metadata: { name: 'binnacle' },
    });
  });

  it('is built before the first object is created', async () => {
    const { resources } = await build();
    const order = resources.map(({ type }) => type);
    expect(order.indexOf('kubernetes:core/v1:ConfigMap')).toBeGreaterThan(order.indexOf(BUILT));
  });

  it('is built by docker.Image with build.builder, on the daemon of the Docker context', async () => {
    vi.stubEnv('DOCKER_HOST', undefined);
    const context = [{ Name: 'colima', Endpoints: { docker: { Host: 'unix:///colima.sock' } } }];
    fs.writeFileSync(join(home, 'docker'), `#!/bin/sh\necho '${JSON.stringify(context)}'\n`, {
      mode: 0o755,
    });
    const { resources } = await build(true, { builder: 'provider' });
    const provider = find(resources, 'pulumi:providers:docker');
    expect(provider.inputs).toEqual({ host: 'unix:///colima.sock' });
    expect(find(resources, 'docker:index/image:Image').provider).toContain(provider.urn);
  });

  it('keeps the names of the released stack', async () => {
    const { resources } = await build();
    expect(find(resources, 'binnacle:index:BinnacleImage', 'image').aliases).toHaveLength(1);
    expect(find(resources, BUILT, 'image').aliases).toHaveLength(1);
  });

  it('is built for the architecture of the nodes, which must all have the same', async () => {
    const nodes = (found: string) =>
      fs.writeFileSync(join(home, 'kubectl'), `#!/bin/sh\necho ${found}\n`, { mode: 0o755 });
    kubeconfig(['dev']);
    fs.writeFileSync(join(directory, 'node-arm64'), '');
    nodes('arm64 arm64');
    expect(find((await build()).resources, BUILT).inputs).toMatchObject({
      platform: 'linux/arm64',
    });
    await expect(build(true, { platform: 'linux/amd64' })).rejects.toThrow('Set it to linux/arm64');
    nodes('arm64 amd64');
    await expect(build(true)).rejects.toThrow('the nodes are amd64 and arm64');
  });

  it('requires its build directory, and explains how to create it', async () => {
    fs.rmSync(join(directory, 'Dockerfile'));
    await expect(build()).rejects.toThrow('npm run build:infra -- --image');
    expect(pulumi.runtime.isDryRun()).toBe(false);
  });
});
