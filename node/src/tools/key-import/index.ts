// The key-import module: previews and imports a file of keys, for the console and the command.
export { ImportError, isTooLarge } from './errors.ts';
export type { Chunks } from './json-objects.ts';
export { runImport, type ImportOptions } from './import.ts';
export type { ImportLine, ImportedKey } from './report.ts';
