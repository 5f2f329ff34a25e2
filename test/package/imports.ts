// Compiles and runs the manual's examples for the client and the component, exactly as printed.
import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { repositoryDirectory } from '../support/paths.ts';
import type { Report } from '../support/report.ts';
import type { Cluster } from './cluster.ts';
import type { Project } from './project.ts';

const CLIENT = ({ endpoints, caFile, certFile, keyFile }: Cluster): string => `
const client = new Client(${JSON.stringify({ endpoints, tls: { caFile, certFile, keyFile } })});
const main = async () => {
  await client.put('from', 'a program');
  console.log((await client.get('from'))?.text());
  client.close();
};
main().catch((error) => { console.error(error); process.exit(1); });
`;

/** Common compiler configurations. */
const COMPILERS = {
  'modules of today': { module: 'nodenext', target: 'es2022' },
  'for a bundler': { module: 'esnext', moduleResolution: 'bundler', target: 'es2022' },
  'as Pulumi’s templates': { module: 'commonjs', moduleResolution: 'node10', target: 'es2020' },
} as const;

export async function testClient(
  report: Report,
  project: Project,
  cluster: Cluster,
): Promise<void> {
  const programs = {
    'client.mjs': `import { Client } from 'binnacle/client';${CLIENT(cluster)}`,
    'client.cjs': `const { Client } = require('binnacle/client');${CLIENT(cluster)}`,
    'client.ts': `import { Client } from 'binnacle/client';${CLIENT(cluster)}`,
  };
  for (const [name, text] of Object.entries(programs)) writeFileSync(project.file(name), text);
  await report.test('the client runs from JavaScript, by import and by require', async () => {
    for (const name of ['client.mjs', 'client.cjs'])
      assert.equal((await project.run('node', [name])).stdout, 'a program\n', name);
  });
  await report.test('the client has types, and runs from TypeScript', async () => {
    await compile(project, ['client.ts'], COMPILERS['modules of today']);
    assert.equal((await project.run('node', ['out/client.js'])).stdout, 'a program\n');
  });
}

/** The compiler reads the same files on any Node, so this is tested on one. */
export async function testSettings(report: Report, project: Project): Promise<void> {
  for (const [name, settings] of Object.entries(COMPILERS))
    await report.test(`the client has types with settings ${name}`, () =>
      compile(project, ['client.ts'], { ...settings, noEmit: true }),
    );
}

/** Compiles strictly, and with the declarations checked, too. */
async function compile(
  project: Project,
  files: readonly string[],
  settings: Readonly<Record<string, unknown>>,
): Promise<void> {
  const config = project.file('tsconfig.json');
  const compilerOptions = {
    strict: true,
    exactOptionalPropertyTypes: true,
    noUncheckedIndexedAccess: true,
    skipLibCheck: false,
    outDir: 'out',
    types: ['node'],
    ignoreDeprecations: '6.0',
    ...settings,
  };
  writeFileSync(config, JSON.stringify({ compilerOptions, files }));
  // TypeScript 7, which takes a tenth of the time, has no `node10` any more.
  const isOld = settings['moduleResolution'] === 'node10';
  const program = isOld ? 'typescript/lib/tsc.js' : '@binnacle/tsc/bin/tsc';
  const tsc = join(repositoryDirectory, 'node_modules', program);
  const { stdout } = await project.run('node', [tsc, '--project', config], { timeoutMs: 600_000 });
  assert.equal(stdout, '', JSON.stringify(settings));
}

/**
 * Runs what a page prints, without Pulumi's engine: every resource is taken as it was asked for.
 */
const UNDER_MOCKS = `
const pulumi = require('@pulumi/pulumi');
const repoDigest = 'image@sha256:' + '0'.repeat(64);
const newResource = ({ name, inputs }) => ({ id: name, state: { ...inputs, repoDigest } });
const main = async () => {
  await pulumi.runtime.setMocks({ newResource, call: ({ inputs }) => inputs }, 'shop', 'test');
  await pulumi.runtime.runInPulumiStack(async () => {
    const { endpoint } = require(process.argv[2]);
    endpoint?.apply((url) => console.log(url));
  });
};
main().catch((error) => { console.error(error); process.exit(1); });
`;

export async function testComponent(report: Report, project: Project): Promise<void> {
  linkPulumi(project);
  writeFileSync(project.file('mocks.cjs'), UNDER_MOCKS);
  const examples = [
    'README.md',
    'docs/getting-started/kubernetes.md',
    'docs/tasks/pulumi-components.md',
  ].flatMap(examplesOf);
  await report.test(
    'the component compiles and runs in the programs that the pages print',
    async () => {
      assert.notEqual(examples.length, 0, 'no page has an example');
      const names = examples.map((_, i) => `example-${i}`);
      for (const [i, text] of examples.entries())
        writeFileSync(project.file(`${names[i]}.ts`), text);
      // One setting: Kubernetes' types take TypeScript 6 half a minute.
      const files = names.map((name) => `${name}.ts`);
      await compile(project, files, COMPILERS['modules of today']);
      for (const [i, text] of examples.entries()) {
        const { stdout } = await project.run('node', ['mocks.cjs', `./out/${names[i]}.js`]);
        const exports = /export const .*endpoint/.test(text);
        const expected = exports ? /^https:\/\/binnacle\.\S+\.svc\.cluster\.local:2379\n$/ : /^$/;
        assert.match(stdout, expected, text);
      }
    },
  );
}

const examplesOf = (page: string): string[] =>
  [
    ...readFileSync(join(repositoryDirectory, page), 'utf8').matchAll(
      /^```ts\n(?<text>[^]*?)^```$/gm,
    ),
  ]
    .map((match) => match.groups!['text']!)
    .filter((text) => text.includes("'binnacle/pulumi'"));

/** Links this repository's Pulumi packages, which would otherwise pull in 300 dependencies. */
function linkPulumi(project: Project): void {
  const directory = project.file('node_modules/@pulumi');
  if (existsSync(directory)) return;
  mkdirSync(directory);
  for (const name of ['pulumi', 'kubernetes', 'docker'])
    symlinkSync(join(repositoryDirectory, 'node_modules/@pulumi', name), join(directory, name));
}
