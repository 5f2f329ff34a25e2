// Selects and runs a build tool: docker, podman or buildah.
import { spawn, spawnSync } from 'node:child_process';
import type { Architecture } from './architecture.ts';
import { Problem } from './problem.ts';

export const TOOLS = ['docker', 'podman', 'buildah'] as const;
export type Tool = (typeof TOOLS)[number];

/** Commands that fail if the tool has no daemon, is only a shim, or may not create containers. */
const PROBES: Readonly<Record<Tool, readonly string[]>> = {
  docker: ['version', '--format', '{{.Server.Version}}'],
  podman: ['info', '--format', '{{.Version.Version}}'],
  buildah: ['info'],
};

export interface BuildOptions {
  readonly context: string;
  readonly architecture: Architecture;
  readonly tag: string;
  readonly isolation?: string | undefined;
  readonly sourceDateEpoch: number;
  /** Allows cached layers, which keep their original timestamps. */
  readonly mayReuse: boolean;
  readonly arguments: Readonly<Record<string, string>>;
}

/** A one-line reason why the tool does not work, or undefined if it does. */
function defectOf(tool: Tool): string | undefined {
  const { error, status, stdout, stderr } = spawnSync(tool, PROBES[tool], {
    encoding: 'utf8',
    timeout: 20_000,
  });
  if (error !== undefined)
    return 'code' in error && error.code === 'ENOENT' ? 'not installed' : error.message;
  if (status === 0 && stdout.trim() !== '') return undefined;
  const lines = stderr.trim().split('\n');
  return lines.at(-1) || `'${tool} ${PROBES[tool].join(' ')}' exited with status ${status}`;
}

/** @throws Problem listing each tool's error if none works */
export function chooseTool(wanted: Tool | undefined): Tool {
  const defects: string[] = [];
  for (const tool of wanted === undefined ? TOOLS : [wanted]) {
    const defect = defectOf(tool);
    if (defect === undefined) return tool;
    defects.push(`  ${tool}: ${defect}`);
  }
  throw new Problem(
    `Building an image requires docker, podman or buildah, and none of them works:\n${defects.join('\n')}\n` +
      "Start Docker, or install one of them. buildah ('apt-get install buildah') needs no daemon.",
  );
}

/** What builders print when the base image cannot be pulled. */
const BASE_UNAVAILABLE = new RegExp(
  [
    'failed to resolve source metadata',
    'failed to create LLB definition',
    'pull access denied',
    'manifest unknown',
    'manifest for .* not found',
    'pinging container registry',
    'initializing source',
    'Get "?https://[^ ]*/v2/',
  ].join('|'),
);

/** Streams the builder's progress to the terminal. */
export async function build(tool: Tool, options: BuildOptions): Promise<void> {
  const { context, architecture, tag, sourceDateEpoch, mayReuse } = options;
  const values = {
    ...options.arguments,
    TARGETARCH: architecture,
    SOURCE_DATE_EPOCH: `${sourceDateEpoch}`,
  };
  const command = buildCommand(tool, options);
  const args = [
    ...command,
    ...(mayReuse ? [] : ['--no-cache']),
    '--platform',
    `linux/${architecture}`,
    '--tag',
    tag,
    ...Object.entries(values).flatMap(([name, value]) => ['--build-arg', `${name}=${value}`]),
    context,
  ];
  // From version 23, Docker has BuildKit only through buildx; every version has the legacy builder.
  const isLegacy = tool === 'docker' && command[0] !== 'buildx';
  const env = isLegacy ? { ...process.env, DOCKER_BUILDKIT: '0' } : process.env;
  const child = spawn(tool, args, { stdio: ['ignore', 'inherit', 'pipe'], env });
  let errors = '';
  child.stderr.on('data', (chunk: Buffer) => {
    process.stderr.write(chunk);
    errors = (errors + chunk.toString()).slice(-4_000);
  });
  const status = await new Promise<number | null>((resolve, reject) => {
    child.once('error', (error) => reject(new Problem(`${tool}: ${error.message}`)));
    child.once('close', resolve);
  });
  if (status === 0) return;
  const advice = BASE_UNAVAILABLE.test(errors)
    ? 'The base image cannot be pulled. Check the connection to its registry, or pass a Debian image that is available: --base IMAGE (see docs/tasks/build-the-image.md).'
    : 'See its output above.';
  throw new Problem(`'${tool} ${args.join(' ')}' exited with status ${status}.\n${advice}`);
}

function buildCommand(tool: Tool, { sourceDateEpoch, isolation }: BuildOptions): string[] {
  if (tool !== 'docker') {
    const isolated = isolation === undefined ? [] : ['--isolation', isolation];
    return ['build', '--timestamp', `${sourceDateEpoch}`, '--layers', ...isolated];
  }
  const flags = buildxFlags();
  if (flags === undefined) return ['build', '--force-rm'];
  // Attestations would turn the image into an index. buildx has them from version 0.10.
  const plain = flags.includes('--provenance') ? ['--provenance=false', '--sbom=false'] : [];
  return ['buildx', 'build', ...plain, '--load'];
}

/**
 * The flags of `docker buildx build`; undefined without buildx, where Docker prints its general
 * help instead.
 */
function buildxFlags(): string[] | undefined {
  const { stdout } = spawnSync('docker', ['buildx', 'build', '--help'], { encoding: 'utf8' });
  const flags: string[] = stdout.match(/--[a-z-]+/g) ?? [];
  return flags.includes('--load') ? flags : undefined;
}

/**
 * Writes the image as a Docker archive, which docker, podman, containerd and
 * `kind load image-archive` read.
 */
export function save(tool: Tool, tag: string, archive: string): void {
  if (tool === 'buildah') run(tool, ['push', '--quiet', tag, `docker-archive:${archive}:${tag}`]);
  else if (tool === 'podman')
    run(tool, ['save', '--quiet', '--format', 'docker-archive', '--output', archive, tag]);
  else run(tool, ['save', '--output', archive, tag]);
}

/** Pushes the images. Several platforms are also pushed as one index under `tag`. */
export function push(tool: Tool, tag: string, parts: readonly string[]): void {
  for (const part of parts) run(tool, ['push', part]);
  if (parts.length === 1) return;
  if (tool === 'docker') {
    if (buildxFlags() !== undefined) {
      run(tool, ['buildx', 'imagetools', 'create', '--tag', tag, ...parts]);
      return;
    }
    run(tool, ['manifest', 'create', '--amend', tag, ...parts]);
    run(tool, ['manifest', 'push', '--purge', tag]);
    return;
  }
  spawnSync(tool, ['manifest', 'rm', tag], { stdio: 'ignore' });
  run(tool, ['manifest', 'create', tag, ...parts]);
  run(tool, ['manifest', 'push', '--all', tag, `docker://${tag}`]);
}

function run(tool: Tool, args: readonly string[]): void {
  const { status, error } = spawnSync(tool, args, { stdio: ['ignore', 'inherit', 'inherit'] });
  if (error !== undefined) throw new Problem(`${tool}: ${error.message}`);
  if (status !== 0) throw new Problem(`'${tool} ${args.join(' ')}' exited with status ${status}`);
}
