// The image's SBOM in CycloneDX 1.6 (ECMA-424). npm packages come from the lock file and Node.js
// from its binary. The Dockerfile stage that downloads the Debian libraries adds those.
import { createHash } from 'node:crypto';
import { lockedPackages, type LockedPackage } from './node-binary.ts';

/** A placeholder line that unpack-libraries.sh replaces with the Debian components. */
export const LIBRARIES_MARK = '@libraries@';

export interface Component {
  readonly type: string;
  readonly 'bom-ref': string;
  readonly name: string;
  readonly version: string;
  readonly purl: string;
  readonly licenses?: readonly { readonly license: { readonly name: string } }[];
  readonly hashes?: readonly { readonly alg: string; readonly content: string }[];
}

export interface SbomInput {
  readonly version: string;
  readonly nodeVersion: string;
  /** SHA-256 of the Node.js binary for each architecture. */
  readonly nodeHashes: readonly string[];
  readonly packages: readonly Component[];
}

/** Returns a template that is valid JSON once the placeholder line is replaced. */
export function sbomTemplate(input: SbomInput): string {
  const components = [nodeComponent(input), ...input.packages];
  const head = {
    $schema: 'http://cyclonedx.org/schema/bom-1.6.schema.json',
    bomFormat: 'CycloneDX',
    specVersion: '1.6',
    serialNumber: `urn:uuid:${uuidOf(JSON.stringify([input.version, components]))}`,
    version: 1,
    metadata: {
      component: {
        type: 'container',
        'bom-ref': 'binnacle',
        name: 'binnacle',
        version: input.version,
        licenses: [{ license: { name: 'Apache-2.0' } }],
      },
    },
  };
  const lines = components.map((component) => `    ${JSON.stringify(component)}`).join(',\n');
  const opening = JSON.stringify(head, undefined, 2).slice(0, -2);
  return `${opening},\n  "components": [\n${lines}\n${LIBRARIES_MARK}\n  ]\n}\n`;
}

function nodeComponent({ nodeVersion, nodeHashes }: SbomInput): Component {
  return {
    type: 'platform',
    'bom-ref': `pkg:generic/node@${nodeVersion}`,
    name: 'node',
    version: nodeVersion,
    purl: `pkg:generic/node@${nodeVersion}`,
    licenses: [{ license: { name: 'MIT' } }],
    hashes: nodeHashes.map((content) => ({ alg: 'SHA-256', content })),
  };
}

/** @param directories see `Bundle.packages` */
export function packageComponents(directories: readonly string[]): Component[] {
  const locked = lockedPackages();
  return directories.map((directory) => packageComponent(directory, locked[directory]));
}

/** @throws Error if a bundled package is not in the lock file */
function packageComponent(directory: string, locked: LockedPackage | undefined): Component {
  if (locked === undefined) throw new Error(`package-lock.json has no ${directory}: run 'npm ci'`);
  const name = directory.slice(directory.lastIndexOf('node_modules/') + 'node_modules/'.length);
  const purl = `pkg:npm/${name.replace('@', '%40')}@${locked.version}`;
  return {
    type: 'library',
    'bom-ref': purl,
    name,
    version: locked.version,
    purl,
    ...(locked.license === undefined ? {} : { licenses: [{ license: { name: locked.license } }] }),
    ...hashOf(locked.integrity),
  };
}

/** The lock file uses base64, but CycloneDX requires hex. */
function hashOf(integrity: string | undefined): Pick<Component, 'hashes'> {
  const base64 = /^sha512-(?<hash>\S+)$/.exec(integrity ?? '')?.groups?.['hash'];
  if (base64 === undefined) return {};
  return { hashes: [{ alg: 'SHA-512', content: Buffer.from(base64, 'base64').toString('hex') }] };
}

/** A deterministic serial number: a version 8 UUID (RFC 9562, 5.8) from the content hash. */
function uuidOf(contents: string): string {
  const hash = createHash('sha256').update(contents).digest('hex');
  return [
    hash.slice(0, 8),
    hash.slice(8, 12),
    `8${hash.slice(13, 16)}`,
    `8${hash.slice(17, 20)}`,
    hash.slice(20, 32),
  ].join('-');
}
