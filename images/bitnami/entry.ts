// The entry point of the image that succeeds Bitnami's.

// As in ../binnacle/entry.ts: node:ffi is experimental.
process.removeAllListeners('warning').on('warning', (warning) => {
  if (warning.name !== 'ExperimentalWarning') console.warn(String(warning));
});

const { runEntrypoint } = await import('../../node/src/tools/cli/bitnami/entrypoint.ts');
await runEntrypoint(process.argv.slice(2));
