// Serves the page's files: type-stripped sources in a clone, or a single bundled script in the
// image and the package (images/bundle.ts).
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import * as nodeModule from 'node:module';
import { ifMissing } from '../base/index.ts';

const TYPES: Readonly<Record<string, string>> = {
  html: 'text/html; charset=utf-8',
  css: 'text/css; charset=utf-8',
  js: 'text/javascript; charset=utf-8',
  ts: 'text/javascript; charset=utf-8',
  svg: 'image/svg+xml',
};

export interface PageFile {
  readonly type: string;
  readonly contents: string;
}

const beside = (name: string): URL => new URL(name, import.meta.url);
const isBundled = existsSync(beside('./binnacle-console.html'));

/**
 * Returns undefined for an unknown file.
 * @param name for example `index.html` or `program.js`
 */
export async function pageFile(name: string): Promise<PageFile | undefined> {
  const [, stem, ending] = /^([a-z-]+)\.([a-z]+)$/.exec(name) ?? [];
  const type = TYPES[ending ?? ''];
  if (stem === undefined || type === undefined) return undefined;
  const isScript = ending === 'js' || ending === 'ts';
  try {
    if (isBundled) {
      const part = stem === 'index' || stem === 'program' ? '' : `-${stem}`;
      return {
        type,
        contents: await readFile(beside(`./binnacle-console${part}.${ending}`), 'utf8'),
      };
    }
    const source = await readFile(beside(`./page/${stem}.${isScript ? 'ts' : ending}`), 'utf8');
    return { type, contents: isScript ? nodeModule.stripTypeScriptTypes(source) : source };
  } catch (error) {
    return ifMissing(error);
  }
}
