// Reads code blocks from a page of the manual, so that the tests run what readers copy.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { repositoryDirectory } from '../../support/paths.ts';

const HEADING_OR_BLOCK =
  /^#+ (?<heading>.+)$|^(?<indent> *)```(?<language>\w*)\n(?<text>[^]*?)^\k<indent>```$/gm;

export class Page {
  readonly #path: string;

  /** @param path relative to the repository */
  constructor(path: string) {
    this.#path = path;
  }

  /** The blocks between this heading and the next of any level. @throws AssertionError if there are none */
  blocks(heading: string, language = 'sh'): string[] {
    const page = readFileSync(join(repositoryDirectory, this.#path), 'utf8');
    const found: string[] = [];
    let current = '';
    for (const { groups = {} } of page.matchAll(HEADING_OR_BLOCK)) {
      current = groups['heading'] ?? current;
      if (current === heading && groups['language'] === language)
        found.push(groups['text']!.replaceAll(new RegExp(`^${groups['indent']}`, 'gm'), ''));
    }
    assert.ok(found.length > 0, `${this.#path} has no ${language} block under "${heading}"`);
    return found;
  }

  /** All shell blocks of a section, as one script. */
  commands(heading: string): string {
    return this.blocks(heading).join('');
  }
}

export const RUN_KUBERNETES = new Page('docs/tasks/run-kubernetes.md');
