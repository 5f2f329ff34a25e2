// The build context, tag and build arguments of the image, for BinnacleImage and the kubectl
// engine.
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { chmodSync, existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { brotliDecompressSync } from 'node:zlib';
import { architectureIn, ownArchitecture, type Architecture } from '../../images/architecture.ts';
import { writeContext, type ImageContents } from '../../images/context.ts';
import { Problem } from '../../images/problem.ts';
import { SOURCES, unlessCurrent } from '../../images/incremental.mjs';
import { revisionOf } from '../../images/source.ts';
import { VERSION } from '../../node/src/operations/cluster-config/version.ts';

/** The clone or the installed package. This file and each bundle of it are two levels down. */
const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const RUNNER = join(ROOT, 'images/npm/run.sh');
const PACKED_CONTENTS = 'dist/lib/image.json.br';
const isClone = (): boolean => existsSync(RUNNER);
/** Not part of the hash: a commit that changes no source must not restart the members. */
const COMMIT_FILE = '.commit';
/** A tag has at most 128 characters, and the hash takes 13. */
const MAX_TAG_PREFIX = 115;

interface BuildRequest {
  /** Where the context is written, unless `context` names an existing one. */
  readonly directory: string;
  readonly context?: string;
  readonly platform?: string;
  readonly base?: string;
  readonly tagPrefix?: string;
  /**
   * The Dockerfile does not name this machine's architecture, so the builder must set
   * BUILDPLATFORM.
   */
  readonly isPortable?: boolean;
  readonly recordsCommit?: boolean;
}

export interface ImageBuild {
  readonly context: string;
  /** Ends in a hash of the contents, so that a source change becomes a rolling update. */
  readonly tag: string;
  readonly architecture: Architecture;
  readonly buildArgs: Readonly<Record<string, string>>;
}

/** @throws Problem */
export function prepareBuild(request: BuildRequest): ImageBuild {
  const { directory, context = directory, platform = '', base = '', tagPrefix = '' } = request;
  const architecture = architectureOf(platform);
  if (request.context === undefined) {
    updateContext(request, architecture);
    const commitFile = join(directory, COMMIT_FILE);
    if (request.recordsCommit === true && isClone()) writeFileSync(commitFile, currentCommit());
    else rmSync(commitFile, { force: true });
  }
  for (const name of ['Dockerfile', `node-${architecture}`])
    if (!existsSync(join(context, name)))
      throw new Problem(
        `the build context ${context} has no ${name}. Remove the context setting, or copy the context that \`npm run build:infra -- --image --platform linux/${architecture}\` writes to infra/dist/image.`,
      );
  const buildArgs = { VERSION, TARGETARCH: architecture, ...(base !== '' && { BASE: base }) };
  const prefix = tagPrefix.replace(/@.*/, '').slice(0, MAX_TAG_PREFIX) || VERSION;
  return { context, architecture, buildArgs, tag: `${prefix}-${contentHash(context, buildArgs)}` };
}

export const currentCommit = (): string => (isClone() ? revisionOf(ROOT) : 'unknown');

function updateContext({ directory, isPortable }: BuildRequest, architecture: Architecture): void {
  const options = {
    root: ROOT,
    directory,
    architectures: [architecture],
    version: VERSION,
    ...(isPortable !== true && { buildArchitecture: ownArchitecture() }),
  };
  const sources = (isClone() ? SOURCES : [PACKED_CONTENTS]).map((path) => join(ROOT, path));
  unlessCurrent({ sources, results: [directory], options, record: `${directory}.current` }, () => {
    writeContext(currentContents(), options);
    writeFileSync(join(directory, '.gitignore'), '*\n');
    // Pulumi's Docker provider hashes each file's mode.
    chmodSync(join(directory, '.gitignore'), 0o644);
  });
}

/** A clone bundles its sources in a process that can run TypeScript. */
function currentContents(): ImageContents {
  // From images/contents.ts.
  const parse = (json: Buffer) => JSON.parse(json.toString()) as ImageContents;
  if (!isClone()) return parse(brotliDecompressSync(readFileSync(join(ROOT, PACKED_CONTENTS))));
  const { status, stdout, stderr } = spawnSync(RUNNER, ['images/contents.ts'], {
    maxBuffer: Infinity,
  });
  if (status !== 0) throw new Problem(`cannot bundle the sources in ${ROOT}:\n${String(stderr)}`);
  return parse(stdout);
}

/** @param platform '' for the host platform */
function architectureOf(platform: string): Architecture {
  const architecture = platform === '' ? ownArchitecture() : architectureIn(platform);
  if (architecture === undefined)
    throw new Problem(`platform ${platform} is not supported: use linux/amd64 or linux/arm64`);
  return architecture;
}

/** Skips the Node.js binaries, whose hashes are in sbom.json. */
function contentHash(directory: string, buildArgs: object): string {
  const hash = createHash('sha256').update(JSON.stringify(buildArgs));
  const files = readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && !/^node-(amd64|arm64)$/.test(entry.name))
    .filter((entry) => entry.name !== COMMIT_FILE)
    .map((entry) => join(entry.parentPath, entry.name))
    .sort();
  for (const file of files)
    hash
      .update(`${relative(directory, file)}\n`)
      .update(readFileSync(file))
      .update('\n');
  return hash.digest('hex').slice(0, 12);
}
