/** Keeps the tar of macOS from adding a `._NAME` entry for a file's extended attributes. */
export const TAR_ENVIRONMENT = { ...process.env, COPYFILE_DISABLE: '1' };
