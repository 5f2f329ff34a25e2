// A stand-in for Pulumi's Docker provider, for machines that cannot download it. It runs the build and
// the push that a docker.Image describes, on the real Docker engine.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { provider, runtime } from '@pulumi/pulumi';

interface Image {
  readonly imageName: string;
  readonly skipPush: boolean;
  readonly registry?: Record<'server' | 'username' | 'password', string>;
  readonly build: Record<'context' | 'dockerfile' | 'platform', string> & {
    readonly args: Record<string, string>;
  };
}

function docker(...args: string[]): string {
  const env = { ...process.env, DOCKER_BUILDKIT: '1' };
  return execFileSync('docker', args, { env, encoding: 'utf8', stdio: 'pipe' }).trim();
}

function push({ imageName, registry }: Image): string {
  if (registry === undefined) return docker('push', imageName);
  const directory = mkdtempSync(join(tmpdir(), 'binnacle-login-'));
  try {
    const auths = {
      [registry.server]: { auth: btoa(`${registry.username}:${registry.password}`) },
    };
    writeFileSync(join(directory, 'config.json'), JSON.stringify({ auths }));
    return docker('--config', directory, 'push', imageName);
  } finally {
    rmSync(directory, { recursive: true });
  }
}

async function publish(inputs: unknown) {
  const image = JSON.parse(JSON.stringify(inputs), (_, it) => runtime.unwrapRpcSecret(it)) as Image;
  const { imageName, skipPush, build } = image;
  const id = docker(
    ...['build', '--quiet', '--tag', imageName, '--file', build.dockerfile],
    ...Object.entries(build.args).map(([name, value]) => `--build-arg=${name}=${value}`),
    ...['--platform', build.platform, build.context],
  );
  const pushed = () => imageName.replace(/:[^:]+$/, `@${/digest: (\S+)/.exec(push(image))?.[1]}`);
  return { id, outs: { imageName, repoDigest: skipPush ? id : pushed() } };
}

await provider.main(
  {
    version: '5.2.0',
    create: (_urn, inputs) => publish(inputs),
    update: (_id, _urn, _olds, news) => publish(news),
  },
  process.argv.slice(2),
);
