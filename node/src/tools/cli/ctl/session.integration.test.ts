import { afterEach, expect, test, vi } from 'vitest';
import { CTL } from '../ctl.ts';
import { runProgram } from '../../terminal/commands.ts';
import { promptPassword } from '../../terminal/password.ts';

vi.mock('../../terminal/password.ts', () => ({
  promptPassword: vi.fn(async () => {
    await Promise.resolve();
    const now = performance.now.bind(performance);
    vi.spyOn(performance, 'now').mockImplementation(() => now() + 3_600_000); // an hour passes
    return 'secret';
  }),
}));

afterEach(() => {
  vi.restoreAllMocks();
  process.exitCode = undefined;
});

test('the password prompt appears once per command and is not counted as latency', async () => {
  let output = '';
  vi.spyOn(process.stdout, 'write').mockImplementation((text) => {
    output += String(text);
    return true;
  });
  vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  // Nothing listens here.
  const endpoints = [1, 2, 3].map((port) => `http://127.0.0.1:${port}`).join();
  const flags = ['--command-timeout', '100ms', '--user', 'alice', '-w', 'json'];
  await runProgram(CTL, ['endpoint', 'health', '--endpoints', endpoints, ...flags]);
  expect(promptPassword).toHaveBeenCalledOnce();
  const results = JSON.parse(output) as { took: string }[];
  expect(results).toHaveLength(3);
  for (const { took } of results) expect(took).toMatch(/^[\d.]+(s|ms|µs)$/);
});
