// Fails if npm has a newer release of the pinned Node.js for any platform. It needs no packages.
import { execFileSync } from 'node:child_process';
import { allLockedNodes } from './node-binary.ts';

for (const { name, version } of allLockedNodes()) {
  const view = ['view', `${name}@^${version}`, 'version', '--json', '--prefer-online'];
  // npm prints a string if only one version matches.
  const versions = [JSON.parse(execFileSync('npm', view, { encoding: 'utf8' })) as string].flat();
  const newer = versions.filter((each) => each !== version);
  if (newer.length === 0) console.log(`${name} ${version} is the newest`);
  else {
    console.error(
      `${name} is pinned to ${version}, but npm has ${newer.join(', ')}, which may be a security release. Update it as docs/tasks/release.md describes`,
    );
    process.exitCode = 1;
  }
}
