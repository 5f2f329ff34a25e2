// The image under test: built by `npm run image`, on a base made on this machine where no registry can be reached.
import { chooseTool, save } from '../../../images/tool.ts';
import { repositoryDirectory } from '../../support/paths.ts';
import { run } from '../../support/process.ts';
import { script } from '../scripts.ts';

const BUILD_TIMEOUT_MS = 10 * 60_000;
const BASE = 'localhost/debian:bookworm-slim';

/** Builds it as localhost/binnacle:TAG and writes the archive. */
export async function buildImage(
  tag: string,
  archive: string,
  root = repositoryDirectory,
): Promise<void> {
  const how = await builder();
  const { code, stdout, stderr } = await run(
    'npm',
    [
      ...['run', '--silent', 'image', '--', ...how],
      ...['--tag', `localhost/binnacle:${tag}`, '--output', archive],
    ],
    { cwd: root, timeoutMs: BUILD_TIMEOUT_MS },
  );
  if (code !== 0) throw new Error(`npm run image: ${stdout.slice(-2_000)}${stderr.slice(-4_000)}`);
}

/** Another tag for an image that is built, in an archive of its own: the nodes see a new version. */
export async function tagAnew(from: string, to: string, archive: string): Promise<void> {
  const tool = chooseTool(undefined);
  const [source, target] = [`localhost/binnacle:${from}`, `localhost/binnacle:${to}`];
  const { code, stderr } = await run(tool, ['tag', source, target]);
  if (code !== 0) throw new Error(`${tool} tag ${source}: ${stderr}`);
  save(tool, target, archive);
}

/** Docker pulls the pinned base. Without it: buildah on a base made by debootstrap. */
async function builder(): Promise<string[]> {
  const docker = await run('docker', ['version']).catch(() => undefined);
  if (docker?.code === 0) return [];
  await script('base-image.sh', [BASE], BUILD_TIMEOUT_MS);
  return ['--tool', 'buildah', '--base', BASE, '--isolation', 'chroot'];
}
