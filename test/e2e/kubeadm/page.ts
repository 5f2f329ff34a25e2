// Reads code blocks from a page of the manual, so that the tests run what readers copy.
import assert from 'node:assert/strict';
import { blocksOf } from '../../support/manual.ts';

export class Page {
  readonly #path: string;

  /** @param path relative to the repository */
  constructor(path: string) {
    this.#path = path;
  }

  /**
   * The blocks between this heading and the next of any level.
   * @throws AssertionError if there are none
   */
  blocks(heading: string, language = 'sh'): string[] {
    const found = blocksOf(this.#path, language)
      .filter((block) => block.heading === heading)
      .map(({ text }) => text);
    assert.ok(found.length > 0, `${this.#path} has no ${language} block under "${heading}"`);
    return found;
  }

  /** All shell blocks of a section, as one script. */
  commands(heading: string): string {
    return this.blocks(heading).join('');
  }
}

export const RUN_KUBERNETES = new Page('docs/tasks/run-kubernetes.md');
