// What Pulumi starts. It compiles the program first, so that `pulumi up` never deploys outdated sources.
import { execFileSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';

const at = (path: string): URL => new URL(path, import.meta.url); // relative to infra/dist

export default async function launch(): Promise<unknown> {
  execFileSync(fileURLToPath(at('../../images/npm/run.sh')), ['infra/build.ts']);
  const program = (await import(at('program.mjs').href)) as { default: () => unknown }; // index.ts
  return program.default();
}
