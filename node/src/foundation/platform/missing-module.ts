import { messageOf } from '../base/index.ts';
/** A built-in Node.js module that data safety depends on is missing or incompatible. */
export class MissingModuleError extends Error {
  constructor(module: string, cause: unknown) {
    const reason = messageOf(cause);
    super(
      `${module} does not work in Node ${process.version} (${reason}), so the data cannot be locked against a second process. Use the Node.js version that ships with Binnacle: run 'binnacle' with BINNACLE_NODE=pinned`,
      { cause },
    );
    this.name = 'MissingModuleError';
  }
}
