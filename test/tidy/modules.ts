// The groups in node/src and their modules, as the directories show them.
import { posix } from 'node:path';
import ts from 'typescript';
import { allFiles, textOf } from './tree.ts';

/** From the bottom up. */
export const GROUPS = ['foundation', 'store', 'operations', 'tools'];

export interface Module {
  readonly group: string;
  readonly name: string;
  readonly directory: string;
}

export function moduleOf(path: string): Module | undefined {
  const [directory, group, name] = /^node\/src\/([^/]+)\/([^/]+)(?=\/)/.exec(path) ?? [];
  return directory && group && name ? { group, name, directory } : undefined;
}

const byDirectory = new Map(
  allFiles.flatMap((path) => moduleOf(path) ?? []).map((module) => [module.directory, module]),
);

export const modules: readonly Module[] = [...byDirectory.values()];

/** The directories of the projects that a tsconfig.json references. */
export function referencesOf(path: string): string[] {
  const { config } = ts.parseConfigFileTextToJson(path, textOf(path)) as {
    config: { references: { path: string }[] };
  };
  return config.references.map((reference) => posix.join(posix.dirname(path), reference.path));
}
