// The worker thread that hashes and compares passwords, one at a time.
import { parentPort } from 'node:worker_threads';
import { compareSync, genSaltSync, hashSync } from 'bcryptjs';
import type { PasswordRequest } from './passwords.ts';

function resultOf({ password, work }: PasswordRequest): string | boolean {
  if ('hash' in work) return matches(password, work.hash);
  // Go uses the older $2a prefix for the same algorithm.
  return hashSync(password, genSaltSync(work.cost).replace(/^\$2b/, '$2a'));
}

function matches(password: string, hash: string): boolean {
  try {
    return compareSync(password, hash);
  } catch {
    return false; // not a valid hash
  }
}

parentPort?.on('message', (question: PasswordRequest) => {
  parentPort?.postMessage(resultOf(question));
});
