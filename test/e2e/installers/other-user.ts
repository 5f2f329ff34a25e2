// The environments of a colleague's machine.
import { copyFileSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { scratchDirectory } from '../../support/paths.ts';
import { succeed } from '../commands.ts';

export const withoutDocker = (): Record<string, string> => ({
  DOCKER_HOST: `unix://${scratchDirectory('no-docker')}/docker.sock`,
});

/** Shares only the backend and the Kubernetes cluster with this process, and has no Docker. */
export function otherUser(ownKubeconfig: string): Record<string, string> {
  const home = scratchDirectory('home');
  const kubeconfig = join(home, 'kubeconfig');
  copyFileSync(ownKubeconfig, kubeconfig);
  return {
    ...withoutDocker(),
    HOME: home,
    USER: 'colleague',
    KUBECONFIG: kubeconfig,
    DOCKER_CONFIG: join(home, '.docker'),
    TZ: 'Pacific/Chatham',
    LANG: 'sv_SE.UTF-8',
  };
}

/** Names the daemon only in a Docker context, as Colima and rootless Docker do. */
export async function withDockerContext(): Promise<Record<string, string>> {
  const host = process.env['DOCKER_HOST'] ?? 'unix:///var/run/docker.sock';
  const env = { DOCKER_CONFIG: scratchDirectory('docker'), DOCKER_HOST: '' };
  // buildx may be installed for this user only.
  const plugins = join(process.env['DOCKER_CONFIG'] ?? join(homedir(), '.docker'), 'cli-plugins');
  const config = JSON.stringify({ cliPluginsExtraDirs: [plugins] });
  writeFileSync(join(env.DOCKER_CONFIG, 'config.json'), config);
  await succeed('docker', ['context', 'create', 'own', '--docker', `host=${host}`], { env });
  await succeed('docker', ['context', 'use', 'own'], { env });
  return env;
}
