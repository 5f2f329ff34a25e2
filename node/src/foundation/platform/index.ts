// Operating system services: disk, clock, randomness, memory and logging.
export { commandLineFor } from './called-as.ts';
export { connectionBudget } from './connections/connection-budget.ts';
export { LockedError } from './file-lock.ts';
export { tuneHeapGrowth } from './memory/heap-policy.ts';
export { collectYoungBuffers } from './memory/young-buffers.ts';
export { trimMemoryWhenIdle } from './memory/idle-memory.ts';
export { DIGEST_BYTES, DigestedStream } from './crypto/digested-stream.ts';
export { JsonWebTokens } from './crypto/json-web-tokens.ts';
export { createLogger, shortPlace } from './log/logger.ts';
export type { RootLogger } from './log/logger.ts';
export { OldLogs } from './log/old-logs.ts';
export type { LogRotation } from './log/old-logs.ts';
export { MissingModuleError } from './missing-module.ts';
export { Passwords, passwordThreads } from './crypto/passwords.ts';
export { realClock, realRandom } from './real-clock.ts';
export { RealDisk, UnsyncedDisk, realWorld } from './real-disk.ts';
export { feedWatchdog, notifyServiceManager } from './service-manager.ts';
export { readBinaryFile, readBinaryFileSync, readPemFileSync, readTextFile } from './user-files.ts';
