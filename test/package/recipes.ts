// Runs the programs of the recipes page with the project's Node.js. A comment after a log call is
// its output.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { blocksOf } from '../support/manual.ts';
import type { Report } from '../support/report.ts';
import type { Project } from './project.ts';

const PAGE = 'docs/getting-started/recipes.md';

/** The project's cluster must be running. */
export async function testRecipes(report: Report, project: Project): Promise<void> {
  const [install = '', ...commands] = blocksOf(PAGE)[0]!.text.split('\n');
  await project.run('sh', ['-ec', install], { timeoutMs: 600_000 });
  for (const { id, text } of blocksOf(PAGE, 'js'))
    await report.test(id, async () => {
      writeFileSync(project.file('recipe.mjs'), text);
      const { stdout, stderr } = await project.run('sh', ['-ec', commands.join('\n')]);
      assert.equal(stderr, '');
      for (const line of text.match(/(?<=\); \/\/ ).*/g)!)
        assert.ok(stdout.split('\n').includes(line), stdout);
    });
}
