// Property: however a log is damaged, verification fails, or the span that it reports is intact in
// the files.
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import * as fc from 'fast-check';
import { expect, onTestFinished, test } from 'vitest';
import { OpenBatch, headLine, type ChainPosition } from './chain.ts';
import { verifyLogs } from './verify.ts';

const RUNS = 150;
const FILES = 3;

/** The content of each file, one character per byte. */
function writtenLog(batchSizes: readonly number[]): string[] {
  let place: ChainPosition = { chain: 'c'.repeat(16), seq: 0, hash: 'h'.repeat(43) };
  return Array.from({ length: FILES }, () => {
    let content = headLine(place);
    for (const size of batchSizes) {
      const batch = new OpenBatch(place, Buffer.alloc(8192));
      for (let i = 0; i < size; i++) batch.add(`"time":"t","member":"m1","key":"ü\ufffd${i}"`);
      place = batch.seal();
      content += Buffer.from(batch.bytes).toString('latin1');
    }
    return content;
  });
}

/** Undefined removes the file. `a` and `b` are arbitrary numbers. */
type Damage = (content: string, a: number, b: number) => string | undefined;

const onLines =
  (edit: (lines: string[], a: number, b: number) => unknown): Damage =>
  (content, a, b) => {
    const lines = content.split(/(?<=\n)/);
    edit(lines, a % lines.length, b % lines.length);
    return lines.join('');
  };
const onBytes =
  (edit: (content: string, at: number, byte: string) => string): Damage =>
  (content, a, b) =>
    edit(content, a % (content.length || 1), String.fromCharCode(b % 256));
const withoutHash = (line: string): string => line.replace(/,"hash":"[^"]*"/, '');

const DAMAGES = {
  removeFile: () => undefined,
  emptyFile: () => '',
  changeByte: onBytes((text, at, byte) => text.slice(0, at) + byte + text.slice(at + 1)),
  insertByte: onBytes((text, at, byte) => text.slice(0, at) + byte + text.slice(at)),
  removeByte: onBytes((text, at) => text.slice(0, at) + text.slice(at + 1)),
  cutEnd: onBytes((text, at) => text.slice(0, at)),
  cutStart: onBytes((text, at) => text.slice(at)),
  removeLine: onLines((lines, a) => lines.splice(a, 1)),
  removeLastLines: onLines((lines, a) => lines.splice(a)),
  removeFirstLines: onLines((lines, a) => lines.splice(0, a + 1)),
  repeatLines: onLines((lines, a, b) => lines.splice(b, 0, ...lines.slice(a, a + 3))),
  moveLine: onLines((lines, a, b) => lines.splice(b, 0, ...lines.splice(a, 1))),
  removeHashes: onLines((lines, a) => lines.push(...lines.splice(a).map(withoutHash))),
  appendRecord: onLines((lines) =>
    lines.push(withoutHash(lines.at(-1)!).replace(/\d+/, (seq) => String(Number(seq) + 1))),
  ),
} satisfies Record<string, Damage>;

const recordsIn = (contents: readonly (string | undefined)[]): string[] =>
  contents.flatMap((content = '') => content.split('\n')).filter((line) => /^\{"seq":/.test(line));

const damage = fc.record({
  name: fc.constantFrom(...(Object.keys(DAMAGES) as (keyof typeof DAMAGES)[])),
  file: fc.nat(FILES - 1),
  a: fc.nat(),
  b: fc.nat(),
});

test('verification passes only for a span that is exactly as it was written', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'binnacle-tampering-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const outcomes = new Set<string>();
  const property = fc.property(
    fc.array(fc.integer({ min: 1, max: 20 }), { minLength: 1, maxLength: 3 }),
    fc.array(damage, { maxLength: 3 }),
    fc.boolean(),
    async (batchSizes, damages, compresses) => {
      const written = writtenLog(batchSizes);
      const contents: (string | undefined)[] = [...written];
      for (const { name, file, a, b } of damages)
        contents[file] &&= (DAMAGES[name] as Damage)(contents[file], a, b);
      for (const name of readdirSync(directory)) rmSync(join(directory, name));
      contents.forEach((content, i) => {
        if (content === undefined) return;
        const bytes = Buffer.from(content, 'latin1');
        if (compresses) writeFileSync(join(directory, `audit.log.${i}.gz`), gzipSync(bytes));
        else writeFileSync(join(directory, `audit.log.${i}`), bytes);
      });

      const printed: string[] = [];
      const { findings, spans } = await verifyLogs([directory], (line) => void printed.push(line));
      const passes = findings.every(({ kind }) => kind === 'note');
      outcomes.add(`${damages.length > 0 ? 'damaged' : 'intact'} ${passes ? 'passes' : 'fails'}`);
      // Printing leaves no record out without reporting it.
      if (findings.every(({ kind }) => kind !== 'unreadable'))
        expect(printed).toEqual(expect.arrayContaining(recordsIn(contents)));
      if (!passes) return;
      const all = recordsIn(written);
      const claimed = spans.flatMap(({ firstSeq, lastSeq }) => all.slice(firstSeq - 1, lastSeq));
      expect(claimed).not.toEqual([]);
      expect(recordsIn(contents).sort()).toEqual(claimed.sort());
    },
  );
  await fc.assert(property, { numRuns: RUNS });
  expect([...outcomes].sort()).toEqual(['damaged fails', 'damaged passes', 'intact passes']);
});
