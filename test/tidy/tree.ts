// The files of the project and what they import, read once for all rules.
import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join, posix } from 'node:path';
import { fileURLToPath } from 'node:url';
import ts from 'typescript';

export const ROOT = join(dirname(fileURLToPath(import.meta.url)), '../..');

const IGNORED_DIRECTORIES = new Set(['node_modules', 'dist', 'coverage', '.git', '.binnacle']);

function walk(directory: string): string[] {
  return readdirSync(join(ROOT, directory), { withFileTypes: true }).flatMap((entry) => {
    const path = posix.join(directory, entry.name);
    // In a worktree, .git is a file.
    if (IGNORED_DIRECTORIES.has(entry.name)) return [];
    if (entry.isDirectory()) return walk(path);
    return entry.isFile() ? [path] : [];
  });
}

/**
 * All files of the project, relative to its root, without what is built, installed or kept by a
 * cluster at run time.
 */
export const allFiles: readonly string[] = walk('.').sort();

const directories = new Set(
  allFiles.flatMap((path) => path.split('/').map((_, i, parts) => parts.slice(0, i).join('/'))),
);

/** Whether the file or directory exists. */
export function isThere(path: string): boolean {
  const plain = posix.normalize(path).replace(/\/$/, '');
  return allFiles.includes(plain) || directories.has(plain);
}

const isGenerated = (path: string): boolean =>
  path.startsWith('node/src/foundation/wire/gen/') ||
  path === 'node/src/operations/cluster-config/kubernetes-fields.ts' ||
  path === 'infra/components/args.ts';

/** TypeScript written by hand. */
export const sources: readonly string[] = allFiles.filter(
  (path) => /\.tsx?$/.test(path) && !isGenerated(path),
);

/** TypeScript, the generated codec included. */
export const typescriptFiles: readonly string[] = allFiles.filter((path) => /\.tsx?$/.test(path));

/** Tests and micro-benchmarks are stored next to the sources but are not part of a module. */
export const isTest = (path: string): boolean => /\.(test|bench)\.ts$/.test(path);

const texts = new Map<string, string>();

export function textOf(path: string): string {
  let text = texts.get(path);
  if (text === undefined) {
    text = readFileSync(join(ROOT, path), 'utf8');
    texts.set(path, text);
  }
  return text;
}

/** A text file's lines; none of a file that is not text. */
export function linesOf(path: string): string[] {
  const text = textOf(path);
  return text.includes('\0') ? [] : text.split('\n');
}

export function syntaxOf(path: string): ts.SourceFile {
  return ts.createSourceFile(path, textOf(path), ts.ScriptTarget.Latest, true);
}

/** The 1-based line on which a node begins. */
export function lineOf(file: ts.SourceFile, node: ts.Node): number {
  return file.getLineAndCharacterOfPosition(node.getStart(file)).line + 1;
}

/** Calls `visit` for a file's nodes, outer ones first. */
export function eachNode(file: ts.SourceFile, visit: (node: ts.Node) => void): void {
  const go = (node: ts.Node): void => {
    visit(node);
    ts.forEachChild(node, go);
  };
  ts.forEachChild(file, go);
}

const specifiers = new Map<string, readonly string[]>();

/** What a file imports, exports again or loads with `import()`, as it is written. */
export function specifiersOf(path: string): readonly string[] {
  let found = specifiers.get(path);
  if (found === undefined) {
    const { importedFiles } = ts.preProcessFile(textOf(path), true, true);
    found = importedFiles.map(({ fileName }) => fileName);
    specifiers.set(path, found);
  }
  return found;
}

/** Like `specifiersOf`, but project files are named by their path from the root. */
export function importsOf(path: string): string[] {
  return specifiersOf(path).map((specifier) =>
    specifier.startsWith('.') ? posix.join(posix.dirname(path), specifier) : specifier,
  );
}
