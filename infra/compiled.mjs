// Loads a Pulumi program, after compiling it if the sources have changed. This file is JavaScript,
// so that it runs without a build step or an install script.
import { execFileSync } from 'node:child_process';
import module from 'node:module';
import { fileURLToPath, pathToFileURL, URL } from 'node:url';
import { SOURCES, unlessCurrent } from '../images/incremental.mjs';

const at = (path) => fileURLToPath(new URL(`../${path}`, import.meta.url));

export async function runCompiled(name) {
  const step = {
    sources: [...SOURCES, 'infra'].map(at),
    results: ['infra/dist/program.mjs', 'infra/dist/image-program.mjs'].map(at),
    record: at('infra/dist/programs.current'),
  };
  unlessCurrent(step, () => execFileSync(at('images/npm/run.sh'), ['infra/build.ts']));
  // Pulumi's SDK takes a stack trace for each resource, and would otherwise parse the source map of
  // every file in the trace.
  Error.prepareStackTrace = undefined;
  // Pulumi's SDK loads TypeScript and npm's internals in every run.
  module.enableCompileCache(at('infra/dist/compile-cache'));
  const program = await import(pathToFileURL(at(`infra/dist/${name}.mjs`)).href);
  return program.default();
}
