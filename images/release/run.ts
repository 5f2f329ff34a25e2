// `npm run release`: builds all release artifacts reproducibly in dist/release.
import {
  existsSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import type { ImageArchive } from '../archive.ts';
import { etcdImageTag } from '../etcd/name.ts';
import { PROJECT } from '../paths.ts';
import { Problem } from '../problem.ts';
import { runScript } from '../script.ts';
import { sourceOf, type Source } from '../source.ts';
import { chooseTool } from '../tool.ts';
import { HELM_ADVICE, addChart, packChart } from './chart.ts';
import { run } from './command.ts';
import { addImages, buildImages, readImages, withSharedLayers, type ImageKind } from './image.ts';
import { Layout, sha256, type Descriptor } from './layout.ts';
import { nextSteps } from './next-steps.ts';
import { packNpm } from './npm.ts';
import { RELEASING, readOptions, type ReleaseOptions } from './options.ts';
import { provenance, subjectOf } from './provenance.ts';
import { attestationOf, signatureOf } from './image-signatures.ts';
import { signerOf, type Signer } from './signing.ts';

const RELEASE = join(PROJECT, 'dist/release');
/** These files change when signatures are added. The rest of a layout is content-addressed. */
const WITHOUT_SUM = /(^|\/)index\.json$/;

async function main(options: ReleaseOptions): Promise<void> {
  const source = sourceOf();
  const signer = options.key === undefined ? undefined : signerOf(options.key);
  checkPrerequisites(options);
  // Build in a temporary directory, so that a failure leaves the previous release intact.
  const directory = `${RELEASE}.${process.pid}`;
  const scratch = `${directory}.scratch`;
  try {
    for (const each of ['npm', 'chart']) mkdirSync(join(directory, each), { recursive: true });
    mkdirSync(scratch);
    const npmArchives = await make({ directory, scratch, source, signer, options });
    rmSync(RELEASE, { recursive: true, force: true });
    renameSync(directory, RELEASE);
    const { version, revision } = source;
    const isChanged = revision.endsWith('-changed');
    const { registry } = options;
    process.stdout.write(
      nextSteps({
        directory: RELEASE,
        version,
        registry,
        npmArchives,
        isChanged,
        hasDropIn: hasDropIn(options),
        hasBitnami: hasBitnami(options),
        isSigned: signer !== undefined,
      }),
    );
  } finally {
    for (const each of [directory, scratch]) rmSync(each, { recursive: true, force: true });
  }
}

/**
 * Checks the prerequisites before the slow steps.
 * @throws Problem
 */
function checkPrerequisites({ images, etcdImages, bitnamiImages, tool }: ReleaseOptions): void {
  run('helm', ['version', '--short'], { advice: HELM_ADVICE });
  if (images.length === 0) chooseTool(tool);
  for (const path of images)
    if (!existsSync(path)) throw new Problem(`--image ${path}: no such file`);
  for (const path of etcdImages)
    if (!existsSync(path)) throw new Problem(`--etcd-image ${path}: no such file`);
  for (const path of bitnamiImages)
    if (!existsSync(path)) throw new Problem(`--bitnami-image ${path}: no such file`);
}

const hasDropIn = ({ images, etcdImages }: ReleaseOptions): boolean =>
  images.length === 0 || etcdImages.length > 0;

const hasBitnami = ({ images, bitnamiImages }: ReleaseOptions): boolean =>
  images.length === 0 || bitnamiImages.length > 0;

const print = (text: string): void => void process.stdout.write(`${text}\n`);

/** An OCI layout and what it publishes. */
interface Artifact {
  readonly name: string;
  readonly layout: Layout;
  readonly subject: Descriptor;
  readonly tag: string;
}

interface Making {
  readonly directory: string;
  readonly scratch: string;
  readonly source: Source;
  readonly signer: Signer | undefined;
  readonly options: ReleaseOptions;
}

/** @returns the names of the npm archives */
async function make(making: Making): Promise<string[]> {
  const { directory, source, signer } = making;
  print('packing for npm');
  const npmArchives = await packNpm(join(directory, 'npm'), source);
  print('packing the chart');
  const chartArchive = packChart(join(directory, 'chart'), source);
  const charts = new Layout(join(directory, 'chart/oci'));
  const chart = addChart(charts, chartArchive, source);
  const artifacts = [
    ...makeImages(making),
    { name: 'chart', layout: charts, subject: chart, tag: source.version },
  ];

  const subjects = filesOf(directory)
    .filter((name) => !/^(image|etcd-image|bitnami-image|chart\/oci)\//.test(name))
    .map((name) => ({ name, sha256: sha256(readFileSync(join(directory, name))) }));
  const named = artifacts.map(({ name, subject }) => subjectOf(name, subject));
  const statement = provenance(source, [...subjects, ...named]);
  writeFileSync(join(directory, 'provenance.json'), statement);
  const sums = filesOf(directory)
    .filter((name) => !WITHOUT_SUM.test(name))
    .map((name) => `${sha256(readFileSync(join(directory, name)))}  ${name}\n`);
  writeFileSync(join(directory, 'SHA256SUMS'), sums.join(''));

  for (const { layout, subject, tag } of artifacts) {
    const signatures = signer && {
      sigs: signatureOf(layout, signer, subject),
      atts: attestationOf(layout, signer, statement),
    };
    layout.finish(subject, tag, signatures);
  }
  if (signer !== undefined) {
    writeFileSync(join(directory, 'release.pub'), signer.publicKey);
    for (const name of [...subjects.map((each) => each.name), 'provenance.json', 'SHA256SUMS'])
      writeFileSync(
        join(directory, `${name}.sig`),
        signer.sign(readFileSync(join(directory, name))),
      );
  }
  return npmArchives;
}

function makeImages({ directory, scratch, source, options }: Making): Artifact[] {
  const imagesOf = (kind: ImageKind, prebuilt: readonly string[]): ImageArchive[] => {
    if (prebuilt.length > 0) return readImages(kind, prebuilt);
    print(`building the ${kind} for amd64 and arm64`);
    return readImages(kind, buildImages(kind, scratch, source.epochSeconds, options.build));
  };
  const artifactOf = (name: ImageKind, images: ImageArchive[], tag: string): Artifact => {
    const layout = new Layout(join(directory, name));
    return { name, layout, subject: addImages(layout, images), tag };
  };
  const images = imagesOf('image', options.images);
  const image = artifactOf('image', images, source.version);
  const variantOf = (kind: ImageKind, prebuilt: readonly string[]): Artifact => {
    const shared = imagesOf(kind, prebuilt).map((each, i) => withSharedLayers(each, images[i]!));
    return artifactOf(kind, shared, etcdImageTag(source.version));
  };
  return [
    image,
    ...(hasDropIn(options) ? [variantOf('etcd-image', options.etcdImages)] : []),
    ...(hasBitnami(options) ? [variantOf('bitnami-image', options.bitnamiImages)] : []),
  ];
}

/** Sorted relative paths. */
function filesOf(directory: string): string[] {
  return readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name).slice(directory.length + 1))
    .sort();
}

await runScript(RELEASING, (flags) => main(readOptions(flags)));
