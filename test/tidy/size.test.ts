// Limits on file length, function length and file names.
import { expect, test } from 'vitest';
import ts from 'typescript';
import { allFiles, eachNode, lineOf, linesOf, sources, syntaxOf, textOf } from './tree.ts';

const MAX_FILE_LINES = 500;
const MAX_FUNCTION_LINES = 70;

test('no file is longer than 500 lines', () => {
  const long = sources.filter((path) => linesOf(path).length - 1 > MAX_FILE_LINES);
  expect(long).toEqual([]);
});

/** A `describe` callback is as long as its tests together, so it is exempt. */
function groupsTests(node: ts.Node): boolean {
  const { parent } = node;
  return ts.isCallExpression(parent) && /^describe\b/.test(parent.expression.getText());
}

function longFunctions(file: ts.SourceFile): string[] {
  const found: string[] = [];
  eachNode(file, (node) => {
    if (!ts.isFunctionLike(node) || !('body' in node) || node.body === undefined) return;
    const first = lineOf(file, node);
    const last = file.getLineAndCharacterOfPosition(node.end).line + 1;
    const lines = last - first + 1;
    if (lines > MAX_FUNCTION_LINES && !groupsTests(node))
      found.push(`${file.fileName}:${first} has ${lines} lines`);
  });
  return found;
}

test('no function is longer than 70 lines', () => {
  const candidates = sources.filter((path) => linesOf(path).length > MAX_FUNCTION_LINES);
  expect(candidates.flatMap((path) => longFunctions(syntaxOf(path)))).toEqual([]);
});

test('a long function is found, inside another one too', () => {
  const body = '\n'.repeat(MAX_FUNCTION_LINES - 1);
  const parse = (text: string): ts.SourceFile =>
    ts.createSourceFile('x.ts', text, ts.ScriptTarget.Latest, true);
  expect(longFunctions(parse(`function f() {${body}}`))).toEqual([]);
  expect(longFunctions(parse(`function f() {${body}\n}`))).toHaveLength(1);
  expect(longFunctions(parse(`describe('x', () => {${body}\n});`))).toEqual([]);
  expect(longFunctions(parse(`describe('x', () => { test('y', () => {${body}\n}); });`))).toEqual([
    'x.ts:1 has 71 lines',
  ]);
});

test('no object literal is spread into another to save lines', () => {
  const found: string[] = [];
  for (const path of sources.filter((each) => textOf(each).includes('...{'))) {
    const file = syntaxOf(path);
    eachNode(file, (node) => {
      if (ts.isSpreadAssignment(node) && ts.isObjectLiteralExpression(node.expression))
        found.push(`${path}:${lineOf(file, node)}`);
    });
  }
  expect(found).toEqual([]);
});

/** Names that tools or other languages require. */
const GIVEN_NAMES = new RegExp(
  String.raw`^(LICENSE|NOTICE|Dockerfile|[A-Z]+\.md|Chart\.yaml|NOTES\.txt|_[a-z-]+\.tpl|` +
    String.raw`Pulumi(Plugin|\.[a-z]+)?\.yaml|(ClientTest|Matrix)\.java|[a-z]+_test\.go|` +
    String.raw`tsconfig\..+\.json|[a-z_]+\.(proto|txt|py))$`,
);

test('names are in kebab-case', () => {
  const wrong = allFiles.filter((path) => {
    const parts = path.split('/');
    const name = parts.pop()!;
    const isKebab = /^\.?[a-z0-9]+(-[a-z0-9]+)*(\.[a-z0-9]+(-[a-z0-9]+)*)*$/.test(name);
    const isStoredBackup = parts.includes('testdata') && /^\d{8}T\d{6}Z-/.test(name);
    const isAccepted = isKebab || isStoredBackup || GIVEN_NAMES.test(name);
    return !isAccepted || parts.some((part) => /[A-Z_ ]/.test(part));
  });
  expect(wrong).toEqual([]);
});
