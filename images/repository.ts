// The project's public address. `repository` in package.json is its only setting.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { PROJECT } from './paths.ts';
import { Problem } from './problem.ts';

type Repository = string | { readonly url?: string };

/** Undefined while the project has no public address. */
export function repositoryUrl(): string | undefined {
  const text = readFileSync(join(PROJECT, 'package.json'), 'utf8');
  const { repository } = JSON.parse(text) as { repository?: Repository }; // as npm defines it
  return repository === undefined ? undefined : webAddressOf(repository);
}

/**
 * Accepts no credentials, and nothing that needs quoting in a Dockerfile or in YAML.
 * @throws Problem
 */
export function webAddressOf(repository: Repository): string {
  const url = typeof repository === 'string' ? repository : (repository.url ?? '');
  const address = url.replace(/^git\+|(\.git)?\/?$/g, '');
  if (/^https:\/\/[\w.-]+(:\d+)?(\/[\w.~%+-]+)*$/.test(address)) return address;
  throw new Problem(
    "cannot use the repository in package.json: it is not an https URL without credentials. Set it with 'npm pkg set repository.url=https://HOST/PATH'",
  );
}
