// What Pulumi starts. It compiles the program first, so that `pulumi up` never deploys outdated sources.
// It is JavaScript, so that it runs on any Node.js and without an install script.
import { execFileSync } from 'node:child_process';
import { fileURLToPath, URL } from 'node:url';

const at = (path) => new URL(path, import.meta.url);

export default async function launch() {
  execFileSync(fileURLToPath(at('../images/npm/run.sh')), ['infra/build.ts']);
  const program = await import(at('dist/program.mjs').href);
  return program.default();
}
