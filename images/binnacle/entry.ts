// The image's entry point.

// As --disable-warning does for node/bin/binnacle: node:ffi is experimental.
process.removeAllListeners('warning').on('warning', (warning) => {
  if (warning.name !== 'ExperimentalWarning') console.warn(String(warning));
});

await import('../../node/src/tools/cli/main.ts');
