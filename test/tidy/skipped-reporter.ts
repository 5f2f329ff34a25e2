// Prints one line for each reason to skip tests, and the files, which CI runs again with more
// tools.
import type { Reporter, TestModule } from 'vitest/node';

export default class SkippedReporter implements Reporter {
  onTestRunEnd(modules: readonly TestModule[]): void {
    const skipped = modules.flatMap((module) => [...module.children.allTests('skipped')]);
    const byReason = Map.groupBy(skipped, (test) => {
      const { note } = test.result() as { note?: string };
      // Such a file prints its reason itself, or has it in the test's name.
      return note ?? (test.name.includes(': ') ? test.name : `see ${test.module.relativeModuleId}`);
    });
    for (const [reason, { length }] of byReason)
      console.log(`skipped: ${reason} (${length} ${length === 1 ? 'test' : 'tests'})`);

    const files = new Set(skipped.map((test) => test.module.relativeModuleId));
    if (files.size > 0) console.log(`files with skipped tests: ${[...files].join(' ')}`);
  }
}
