// Checks notices against the bundled code itself, independently of the build's list of packages.
import { NOTICES_FILE } from '../notices.ts';

/** esbuild starts each bundled module with a comment that has its path. */
const MODULE = /^\s*\/\/ \S*node_modules\/((?:@[^/\s]+\/)?[^/\s]+)\/\S+$/gm;

/**
 * Returns the bundled packages that have no section in the notices.
 * @throws Error if the notices are missing, or the code has no packages
 */
export function withoutNotice(code: readonly string[], notices: string | undefined): string[] {
  if (notices === undefined) throw new Error(`${NOTICES_FILE} is missing`);
  const names = new Set(
    code.flatMap((text) => [...text.matchAll(MODULE)].map(([, name]) => name!)),
  );
  if (names.size === 0) throw new Error('found no bundled package');
  return [...names].filter((name) => !notices.includes(`=\n${name} `));
}
