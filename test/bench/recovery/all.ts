/**
 * Benchmarks of point-in-time recovery. etcd has nothing to compare them with, so they report
 * absolute figures.
 */
import type { Cells } from '../lib/table.ts';
import { archiveCells } from './archive.ts';
import { longArchiveCells } from './long-archive.ts';
import { restoreCells } from './restore.ts';

export const RECOVERY_BENCHMARKS: readonly ((scale: number) => Promise<Cells>)[] = [
  archiveCells,
  restoreCells,
  longArchiveCells,
];
