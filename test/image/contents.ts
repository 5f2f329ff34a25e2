// Checks the image's contents from its archive.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { ImageArchive } from '../../images/archive.ts';
import { NOTICES_FILE } from '../../images/notices.ts';
import { repositoryUrl } from '../../images/repository.ts';
import { withoutNotice } from '../../images/testing/notices.ts';
import { repositoryDirectory } from '../support/paths.ts';
import type { Report } from '../support/report.ts';

const SBOM = 'usr/share/sbom/binnacle.cdx.json';

interface Sbom {
  readonly bomFormat: string;
  readonly specVersion: string;
  readonly components: readonly {
    readonly name: string;
    readonly version: string;
    readonly purl: string;
    readonly hashes?: readonly { alg: string; content: string }[];
  }[];
}

export async function testContents(
  report: Report,
  image: ImageArchive,
  architecture: string,
  epochSeconds: number,
): Promise<void> {
  const { config } = image.config;
  await report.test(`${architecture}: user, entry point, environment and labels`, async () => {
    assert.equal(image.config.architecture, architecture);
    assert.equal(config.User, '65532:65532');
    assert.deepEqual(config.Entrypoint, ['/usr/local/bin/binnacle']);
    assert.deepEqual(config.Env, [
      'PATH=/usr/local/bin',
      'MALLOC_ARENA_MAX=2',
      'UV_THREADPOOL_SIZE=8',
      'NODE_OPTIONS=--max-semi-space-size=8 --max-old-space-size-percentage=75',
    ]);
    const labels = config.Labels ?? {};
    assert.equal(labels['org.opencontainers.image.title'], 'Binnacle');
    assert.equal(labels['org.opencontainers.image.source'], repositoryUrl());
    assert.equal(labels['org.opencontainers.image.licenses'], 'Apache-2.0');
    assert.equal(labels['org.opencontainers.image.version'], versionOf('package.json'));
    assert.match(labels['org.opencontainers.image.revision'] ?? '', /^[0-9a-f]{40}(-changed)?$/);
    assert.equal(
      labels['org.opencontainers.image.created'],
      new Date(epochSeconds * 1000).toISOString(),
    );
  });
  await report.test(`${architecture}: nothing to run but Node and the bundle`, async () => {
    const programs = [...image.files.values()].filter(
      ({ path, type, mode }) =>
        type === 'file' && (mode & 0o111) !== 0 && !/\/(ld-linux|libc\.so)/.test(path),
    );
    assert.deepEqual(programs.map(({ path }) => path).sort(), [
      'usr/lib/binnacle/binnacle.mjs',
      'usr/local/bin/node',
    ]);
  });
  await report.test(
    `${architecture}: everything is root's and nobody else may write it`,
    async () => {
      const loose = [...image.files.values()].filter(
        ({ path, type, mode, uid }) =>
          path !== 'tmp' &&
          path !== 'var/lib/binnacle' &&
          (uid !== 0 || (mode & 0o6000) !== 0 || (type !== 'link' && (mode & 0o022) !== 0)),
      );
      assert.deepEqual(
        loose.map(({ path }) => path),
        [],
      );
    },
  );
  await report.test(`${architecture}: every file has the time of the sources`, async () => {
    const others = [...image.files.values()].filter((file) => file.mtimeSeconds !== epochSeconds);
    assert.deepEqual(
      others.map(({ path }) => path),
      [],
    );
  });
  await report.test(`${architecture}: the bill of materials lists what is inside`, async () => {
    testSbom(image, architecture);
  });
  await report.test(`${architecture}: everything inside has its license`, async () => {
    testLicenses(image, 'usr/lib/binnacle/', 'usr/share/doc/binnacle/');
  });
}

export async function testDropInContents(
  report: Report,
  dropIn: ImageArchive,
  image: ImageArchive,
): Promise<void> {
  const { architecture, config } = dropIn.config;
  await report.test(`${architecture}: the drop-in image has etcd's settings`, async () => {
    assert.equal(config.User, '0');
    assert.deepEqual(config.Entrypoint ?? [], []);
    assert.deepEqual(config.Cmd, ['/usr/local/bin/etcd']);
    assert.equal(config.WorkingDir, '/var/lib/etcd');
  });
  await report.test(`${architecture}: it adds one layer, with a shell that fits`, async () => {
    assert.equal(dropIn.layers.length, image.layers.length + 1);
    assert.ok(image.layers.every((layer, i) => layer.equals(dropIn.layers[i]!)));
    const elfMachine = (path: string): number => dropIn.files.get(path)!.data.readUInt16LE(18);
    assert.equal(elfMachine('usr/bin/bash'), elfMachine('usr/local/bin/node'));
    testSbom(dropIn, architecture);
    testLicenses(dropIn, 'usr/lib/binnacle/', 'usr/share/doc/binnacle/');
    assert.match(dropIn.files.get(SBOM)!.data.toString(), /"name": "bash"/);
  });
}

export async function testBitnamiContents(
  report: Report,
  image: ImageArchive,
  dropIn: ImageArchive,
): Promise<void> {
  const { architecture, config } = image.config;
  await report.test(`${architecture}: the Bitnami variant has its user and paths`, async () => {
    assert.equal(image.layers.length, dropIn.layers.length + 1);
    testLicenses(image, 'opt/bitnami/lib/binnacle/', 'opt/bitnami/lib/binnacle/');
    assert.equal(config.User, '1001');
    assert.deepEqual(config.Entrypoint, ['/opt/bitnami/scripts/etcd/entrypoint.sh']);
    assert.equal(image.files.get('bitnami/etcd/data')!.mode & 0o777, 0o775);
    assert.equal(image.files.get('opt/bitnami/lib/binnacle/binnacle.mjs')!.mode & 0o777, 0o755);
    assert.ok(![...dropIn.files.keys()].some((path) => path.includes('bitnami')));
  });
}

function testLicenses(image: ImageArchive, codeDirectory: string, noticesDirectory: string): void {
  const textOf = (path: string): string | undefined => image.files.get(path)?.data.toString();
  const paths = [...image.files.keys()];
  const code = paths.filter((path) => path.startsWith(codeDirectory)).map((path) => textOf(path)!);
  assert.deepEqual(withoutNotice(code, textOf(noticesDirectory + NOTICES_FILE)), []);
  assert.match(textOf('usr/share/doc/node/LICENSE') ?? '', /^Node\.js is licensed/);
  for (const status of paths.filter((path) => path.startsWith('var/lib/dpkg/status.d/'))) {
    const name = basename(status);
    // GCC's packages share one directory, by a link.
    const shared = image.files.get(`usr/share/doc/${name}`)?.target || name;
    const copyright = textOf(`usr/share/doc/${shared}/copyright`) ?? assert.fail(name);
    for (const [cited] of copyright.matchAll(/usr\/share\/common-licenses\/[\w.-]*\w/g))
      assert.ok(image.files.has(cited), `${name} cites /${cited}`);
  }
}

function testSbom(image: ImageArchive, architecture: string): void {
  const sbom = JSON.parse(image.files.get(SBOM)!.data.toString('utf8')) as Sbom;
  assert.equal(sbom.bomFormat, 'CycloneDX');
  const versions = new Map(sbom.components.map(({ name, version }) => [name, version]));
  const { dependencies } = JSON.parse(
    readFileSync(join(repositoryDirectory, 'node/package.json'), 'utf8'),
  ) as { dependencies: Record<string, string> };
  // A dependency that nothing imports yet is not in the bundle, and so not in the list.
  const bundle = [...image.files.values()]
    .filter(({ path }) => path.startsWith('usr/lib/binnacle/'))
    .map(({ data }) => data.toString('latin1'))
    .join('');
  for (const [name, version] of Object.entries(dependencies)) {
    if (bundle.includes(`// node_modules/${name}/`))
      assert.equal(versions.get(name), version, name);
  }
  assert.equal(versions.get('bcryptjs'), dependencies['bcryptjs']);
  const libraries = ['libatomic1', 'libc6', 'libgcc-s1', 'libstdc++6'];
  for (const name of libraries) {
    const library = sbom.components.find((component) => component.name === name);
    assert.match(
      library?.purl ?? '',
      new RegExp(`^pkg:deb/debian/.*\\?arch=${architecture}$`),
      name,
    );
    const status = image.files.get(`var/lib/dpkg/status.d/${name}`)!.data.toString('utf8');
    assert.ok(status.includes(`\nVersion: ${library!.version}\n`), name);
  }
  const node = sbom.components.find(({ name }) => name === 'node');
  assert.equal(node?.hashes?.length, 2, 'a hash for each architecture');
}

function versionOf(manifest: string): string {
  const { version } = JSON.parse(readFileSync(join(repositoryDirectory, manifest), 'utf8')) as {
    version: string;
  };
  return version;
}
