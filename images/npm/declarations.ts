// Types of what other programs import: one file an entry, without anything of the inside that no declaration speaks of.
import { isBuiltin } from 'node:module';
import { rollup } from 'rollup';
import { dts } from 'rollup-plugin-dts';
import { ENTRIES, LIBRARY, PROJECT } from './paths.ts';

export async function writeDeclarations(): Promise<void> {
  const made = await rollup({
    input: { ...ENTRIES },
    external: (name) => isBuiltin(name) || name.startsWith('@pulumi/'),
    plugins: [
      dts({
        tsconfig: `${PROJECT}/images/npm/tsconfig.declarations.json`,
        // It is inside of the client, and so are the few of its types that an option has.
        includeExternal: ['@grpc/grpc-js'],
      }),
    ],
  });
  await made.write({
    dir: LIBRARY,
    format: 'cjs',
    entryFileNames: '[name].d.ts',
    chunkFileNames: 'shared/[name].d.ts',
    // Since TypeScript 6, a program has no types of Node unless its tsconfig names them.
    banner: '/// <reference types="node" />',
  });
  await made.close();
}
