// Creates the build context, with identical names, modes and contents on every machine.
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import {
  chmodSync,
  constants,
  copyFileSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  rmSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { type } from 'node:os';
import { dirname, join } from 'node:path';
import type { Architecture } from './architecture.ts';
import { nodeBinary, type LockedNode } from './node-binary.ts';
import { sbomTemplate, type Component } from './sbom.ts';

const PROGRAM = 'lib/binnacle/binnacle.mjs';

/** The parts that are the same for every architecture. The npm package includes them as JSON. */
export interface ImageContents {
  readonly dockerfile: string;
  /** Text by path in the context. */
  readonly files: Readonly<Record<string, string>>;
  readonly packages: readonly Component[];
  readonly nodes: Readonly<Record<Architecture, LockedNode>>;
}

export interface ContextRequest {
  /** The clone or the installed package. */
  readonly root: string;
  /** Emptied first. */
  readonly directory: string;
  readonly architectures: readonly Architecture[];
  readonly version: string;
  /**
   * The modification time of all files. Set it only for a directory that is built once, because
   * BuildKit skips a file whose path, size and time match an earlier build.
   */
  readonly sourceDateEpoch?: number;
  /**
   * The host architecture. Docker's legacy builder, buildah before 1.29 and podman before 4.4 do
   * not set the platform arguments.
   */
  readonly buildArchitecture?: Architecture;
}

/** Creates the context for `docker build`, `podman build` or `buildah build`. */
export function writeContext(
  { dockerfile, files, packages, nodes }: ImageContents,
  request: ContextRequest,
): void {
  const { directory, architectures, version, sourceDateEpoch, buildArchitecture } = request;
  rmSync(directory, { recursive: true, force: true });
  const nodeHashes: string[] = [];
  for (const architecture of architectures) {
    const binary = nodeBinary(nodes[architecture], request.root);
    nodeHashes.push(createHash('sha256').update(readFileSync(binary)).digest('hex'));
    copyProgram(binary, join(directory, `node-${architecture}`));
  }
  const application = join(directory, 'application');
  for (const [path, text] of Object.entries(files))
    write(join(directory, path), text, path.endsWith(PROGRAM) ? 0o755 : 0o644);
  mkdirSync(join(application, 'usr/local/bin'), { recursive: true });
  const link = join(application, 'usr/local/bin/binnacle');
  symlinkSync(`../../${PROGRAM}`, link);
  // Only on macOS does the umask apply to a link.
  if (type() === 'Darwin') execFileSync('/bin/chmod', ['-h', '755', link]);
  const sbom = sbomTemplate({ version, nodeVersion: nodes.amd64.version, nodeHashes, packages });
  write(join(directory, 'sbom.json'), sbom);
  write(
    join(directory, 'Dockerfile'),
    buildArchitecture === undefined
      ? dockerfile
      : dockerfile
          .replace('$BUILDPLATFORM', `linux/${buildArchitecture}`)
          .replaceAll('${TARGETARCH}', `\${TARGETARCH:-${buildArchitecture}}`),
  );
  settle(directory, sourceDateEpoch);
}

function write(path: string, contents: string, mode = 0o644): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, contents);
  chmodSync(path, mode);
}

/** Copies instead of linking, because setting the mode and time would modify node_modules. */
function copyProgram(from: string, to: string): void {
  mkdirSync(dirname(to), { recursive: true });
  copyFileSync(from, to, constants.COPYFILE_FICLONE);
  chmodSync(to, 0o755);
}

/** Makes directories accessible regardless of the umask, and sets the time if one is given. */
function settle(directory: string, time: number | undefined): void {
  for (const entry of readdirSync(directory, { withFileTypes: true })) {
    const path = join(directory, entry.name);
    if (entry.isDirectory()) settle(path, time);
    else if (entry.isFile() && time !== undefined) utimesSync(path, time, time);
  }
  chmodSync(directory, 0o755);
  if (time !== undefined) utimesSync(directory, time, time);
}
