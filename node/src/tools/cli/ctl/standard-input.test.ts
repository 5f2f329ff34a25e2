import { Readable } from 'node:stream';
import { expect, it } from 'vitest';
import { inputLines } from './standard-input.ts';

async function linesOf(content: Buffer, chunkBytes: number): Promise<string[]> {
  const chunks: Buffer[] = [];
  for (let at = 0; at < content.length; at += chunkBytes)
    chunks.push(content.subarray(at, at + chunkBytes));
  const lines: string[] = [];
  for await (const line of inputLines(Readable.from(chunks))) lines.push(line);
  return lines;
}

it.each([1, 3, 100])('reads the same lines in every encoding, in chunks of %i', async (bytes) => {
  const text = '\nput a Müller\n\ncut off';
  const utf16 = (): Buffer => Buffer.from(`\uFEFF${text}`, 'utf16le');
  for (const content of [
    Buffer.from(text),
    Buffer.from(`\uFEFF${text}`),
    utf16(),
    utf16().swap16(),
  ])
    expect(await linesOf(content, bytes)).toEqual(['', 'put a Müller', '']);
});

it('names the line of invalid bytes', async () => {
  await expect(linesOf(Buffer.from('\n\nput a Müller\n', 'latin1'), 4)).rejects.toThrow(
    /standard input: line 3 .*Windows-1252/,
  );
});

it.each(['utf8', 'utf16le'] as const)('CR line ends in %s are reported', async (encoding) => {
  const lines = inputLines(Readable.from([Buffer.from('\uFEFF\rput a b\r\r\r', encoding)]));
  await expect(lines.next()).rejects.toThrow('standard input has CR line ends');
});
