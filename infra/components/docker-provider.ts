// Builds the image with Pulumi's Docker provider.
import { spawnSync } from 'node:child_process';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import type docker from '@pulumi/docker';
import * as pulumi from '@pulumi/pulumi';
import { compareVersions } from '../../node/src/foundation/base/versions.ts';
import { Problem } from '../../images/problem.ts';
import type { Args, Publication } from './workarounds/docker-cli.ts';
import { isNodeProject } from './workarounds/host.ts';

const INFO_TIMEOUT_MS = 10_000;

const isConfigured = (component: pulumi.Resource): boolean =>
  component.getProvider('docker:index:Image') !== undefined ||
  Object.keys(pulumi.runtime.allConfig()).some((key) => key.startsWith('docker:'));

/**
 * Other programs usually have no @pulumi/pulumi in their directory, from which dynamic providers
 * are started.
 */
export const needsDockerProvider = (component: pulumi.Resource, isPushed: boolean): boolean =>
  isConfigured(component) || (isPushed && !isNodeProject());

/** From `docker context inspect`. */
interface DockerContext {
  readonly Name: string;
  readonly Endpoints: { readonly docker: { readonly Host: string } };
  readonly TLSMaterial?: { readonly docker?: readonly string[] };
  readonly Storage: { readonly TLSPath: string };
}

/**
 * A provider for the daemon that the docker command uses, because docker.Image ignores Docker
 * contexts.
 */
export function followingContext(
  name: string,
  parent: pulumi.Resource,
): pulumi.CustomResourceOptions {
  if (isConfigured(parent)) return {};
  return { provider: new (dockerSdk().Provider)(`${name}-docker`, currentDaemon(), { parent }) };
}

function currentDaemon(): docker.ProviderArgs {
  const { status, stdout } = spawnSync('docker', ['context', 'inspect'], { encoding: 'utf8' });
  const [context] = status === 0 ? (JSON.parse(stdout) as DockerContext[]) : [];
  // The provider finds these daemons itself. Without this `host`, the SDK would store DOCKER_HOST
  // in the state.
  if (context === undefined || context.Name === 'default' || process.env['DOCKER_HOST'])
    return { host: pulumi.output(undefined) };
  return {
    host: context.Endpoints.docker.Host,
    ...(context.TLSMaterial?.docker && { certPath: join(context.Storage.TLSPath, 'docker') }),
  };
}

/**
 * docker.Image uploads its context as a tar archive, which BuildKit cannot read with the containerd
 * image store before Docker Engine 27.5 (https://github.com/moby/moby/issues/47717). This is only
 * a warning, because an update that builds nothing still succeeds.
 */
export function warnOfUnusableDaemon(component: pulumi.Resource): void {
  // The docker command would describe another daemon.
  if ('docker:host' in pulumi.runtime.allConfig()) return;
  const { status, stdout } = spawnSync(
    'docker',
    ['info', '--format', '{{.ServerVersion}} {{json .DriverStatus}}'],
    { encoding: 'utf8', timeout: INFO_TIMEOUT_MS },
  );
  if (status !== 0 || !stdout.includes('io.containerd.snapshotter')) return;
  const [version = ''] = stdout.split(' ');
  if (compareVersions(version, '27.5.0') < 0)
    void pulumi.log.warn(
      `docker.Image cannot build on Docker Engine ${version} with the containerd image store, and fails with "invalid response status 403". ` +
        'Upgrade to Docker Engine 27.5 or later, or turn off the containerd image store. ' +
        "Or set BinnacleImage's builder to command; in a cluster stack, run: pulumi config set --path build.builder command",
      component,
    );
}

/** Loaded on demand, because it is an optional peer dependency. */
export function dockerSdk(): typeof docker {
  const load = createRequire(import.meta.url);
  try {
    load.resolve('@pulumi/docker');
  } catch {
    throw new Problem('@pulumi/docker is not installed. Run: npm install @pulumi/docker');
  }
  return load('@pulumi/docker') as typeof docker;
}

/** Has the arguments and the `reference` of BuiltImage. */
export function dockerImage(
  name: string,
  args: Args<Publication> & { context: string },
  opts: pulumi.CustomResourceOptions,
): { readonly reference: pulumi.Output<string> } {
  const { image, context, platform, buildArgs, registry: server, username, password } = args;
  const { repoDigest } = new (dockerSdk().Image)(
    name,
    {
      imageName: image,
      skipPush: server === undefined,
      ...(password !== undefined && { registry: { server, username, password } }),
      build: { context, dockerfile: join(context, 'Dockerfile'), args: buildArgs, platform },
    },
    opts,
  );
  const reference =
    server === undefined ? repoDigest.apply(() => pulumi.output(image)) : repoDigest;
  return { reference };
}
