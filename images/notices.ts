// The copyright notices and license texts of the npm packages in a bundle.
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { PROJECT } from './paths.ts';
import { Problem } from './problem.ts';

export const NOTICES_FILE = 'THIRD-PARTY-NOTICES.txt';

/** SPDX identifiers of the licenses that an Apache-2.0 work can include with only a notice. */
const PERMITTED = new Set([
  '0BSD',
  'Apache-2.0',
  'BlueOak-1.0.0',
  'BSD-2-Clause',
  'BSD-3-Clause',
  'CC0-1.0',
  'ISC',
  'MIT',
  'MIT-0',
  'Unlicense',
  'Zlib',
]);

const NOTICE_NAME = /^(licen[cs]e|copying|copyright|notice|third.?party)/i;
const LICENSE_NAME = /^(licen[cs]e|copying)/i;
const CODE_NAME = /\.([cm]?[jt]s|json|map)$/;
const RULE = '='.repeat(80);

/** The MIT license requires this text in every copy, even if the package omits it. */
const MIT_TERMS = `Permission is hereby granted, free of charge, to any person obtaining a copy of this software and
associated documentation files (the "Software"), to deal in the Software without restriction,
including without limitation the rights to use, copy, modify, merge, publish, distribute,
sublicense, and/or sell copies of the Software, and to permit persons to whom the Software is
furnished to do so, subject to the following conditions:

The above copyright notice and this permission notice shall be included in all copies or
substantial portions of the Software.

THE SOFTWARE IS PROVIDED "AS IS", WITHOUT WARRANTY OF ANY KIND, EXPRESS OR IMPLIED, INCLUDING BUT
NOT LIMITED TO THE WARRANTIES OF MERCHANTABILITY, FITNESS FOR A PARTICULAR PURPOSE AND
NONINFRINGEMENT. IN NO EVENT SHALL THE AUTHORS OR COPYRIGHT HOLDERS BE LIABLE FOR ANY CLAIM,
DAMAGES OR OTHER LIABILITY, WHETHER IN AN ACTION OF CONTRACT, TORT OR OTHERWISE, ARISING FROM, OUT
OF OR IN CONNECTION WITH THE SOFTWARE OR THE USE OR OTHER DEALINGS IN THE SOFTWARE.`;

type Person = string | { readonly name?: string };

interface Manifest {
  readonly name: string;
  readonly version: string;
  readonly license?: string | { readonly type?: string };
  readonly author?: Person;
  readonly contributors?: readonly Person[];
}

/**
 * Returns the contents of NOTICES_FILE.
 * @param directories see `Bundle.packages`
 * @throws Problem for a package without a notice, or with a license that is not permitted
 */
export function noticesOf(directories: readonly string[], root = PROJECT): string {
  const sections = [...new Set(directories)].sort().map((each) => sectionOf(join(root, each)));
  const heading = 'Binnacle bundles the following npm packages, each under its own license.';
  return `${[heading, ...new Set(sections)].join('\n\n')}\n`;
}

function sectionOf(directory: string): string {
  const read = (name: string): string => readFileSync(join(directory, name), 'utf8');
  const manifest = JSON.parse(read('package.json')) as Manifest; // the fields that npm defines
  const title = `${manifest.name} ${manifest.version}`;
  const license = typeof manifest.license === 'object' ? manifest.license.type : manifest.license;
  if (license === undefined || !isPermitted(license))
    throw new Problem(
      `cannot bundle ${title}: its license (${license ?? 'none declared'}) is not known to be compatible with Apache-2.0. Replace the package, or review the license and add it to images/notices.ts`,
    );
  const names = readdirSync(directory, { withFileTypes: true })
    .filter((entry) => !entry.isDirectory())
    .map(({ name }) => name)
    .filter((name) => NOTICE_NAME.test(name) && !CODE_NAME.test(name) && read(name).trim() !== '')
    .sort();
  const texts = names.map((name) => read(name).replaceAll('\r\n', '\n').trimEnd());
  if (!names.some((name) => LICENSE_NAME.test(name)))
    texts.unshift(declaredNotice(manifest, license));
  return [`${RULE}\n${title} (${license})\n${RULE}`, ...texts].join('\n\n');
}

/** Evaluates an SPDX expression, in which AND binds tighter than OR. */
function isPermitted(expression: string): boolean {
  const group = /\(([^()]*)\)/.exec(expression);
  if (group !== null)
    return isPermitted(expression.replace(group[0], isPermitted(group[1]!) ? 'MIT' : 'none'));
  return expression
    .split(' OR ')
    .some((choice) => choice.split(' AND ').every((name) => PERMITTED.has(name.trim())));
}

/** For a package that has no license file. */
function declaredNotice(manifest: Manifest, license: string): string {
  const people = manifest.author ? [manifest.author] : (manifest.contributors ?? []);
  const authors = people.flatMap((each) => (typeof each === 'string' ? each : each.name) || []);
  if (authors.length === 0)
    throw new Problem(
      `cannot bundle ${manifest.name} ${manifest.version}: it has neither a license file nor an author, so no notice can be written. Use a version that has one, or replace the package`,
    );
  const declared = `The package has no license file. Its package.json declares the license ${license}.`;
  const terms = { MIT: MIT_TERMS, 'Apache-2.0': "For the terms, see Binnacle's LICENSE." }[license];
  return [declared, `Copyright (c) ${authors.join(', ')}`, ...(terms ? [terms] : [])].join('\n\n');
}
