// Formats durations and sizes as they appear in the output of etcd and etcdctl.

const SIZE_UNITS = ['B', 'kB', 'MB', 'GB', 'TB', 'PB'].map((name, at) => ({
  name,
  bytes: 1000 ** at,
}));

/** For example 250µs, 1.5ms, 20.25s or 1m2.5s. */
export function durationText(milliseconds: number): string {
  const nanoseconds = Math.round(milliseconds * 1e6);
  if (nanoseconds === 0) return '0s';
  if (nanoseconds < 1e3) return `${nanoseconds}ns`;
  if (nanoseconds < 1e6) return `${nanoseconds / 1e3}µs`;
  if (nanoseconds < 1e9) return `${nanoseconds / 1e6}ms`;
  const minutes = Math.floor(nanoseconds / 60e9);
  const seconds = `${(nanoseconds % 60e9) / 1e9}s`;
  if (minutes === 0) return seconds;
  return minutes < 60
    ? `${minutes}m${seconds}`
    : `${Math.floor(minutes / 60)}h${minutes % 60}m${seconds}`;
}

/** Decimal units, with one decimal place below 10: 20 kB, 1.5 MB. */
export function sizeText(bytes: number): string {
  const unit = SIZE_UNITS.findLast((one) => bytes >= Math.max(one.bytes, 10));
  if (unit === undefined) return `${bytes} B`;
  // etcdctl rounds twice: to tenths, and then to a whole number, with ties to the even one.
  const tenths = Math.round((bytes / unit.bytes) * 10);
  const whole = tenths % 20 === 5 ? (tenths - 5) / 10 : Math.round(tenths / 10);
  return `${tenths < 100 ? (tenths / 10).toFixed(1) : whole} ${unit.name}`;
}

const AGE_UNITS = [
  { long: 'day', short: 'd', ms: 86_400_000 },
  { long: 'hour', short: 'h', ms: 3_600_000 },
  { long: 'minute', short: 'min', ms: 60_000 },
  { long: 'second', short: 's', ms: 1000 },
] as const;

/** Rounds to the largest unit that fits twice: `90 minutes`, or in short `90 min` and `0.4 s`. */
export function ageText(ms: number, style: 'long' | 'short' = 'long'): string {
  const unit = AGE_UNITS.find((one) => ms >= 2 * one.ms) ?? AGE_UNITS[3];
  const count = (Math.max(ms, 0) / unit.ms).toFixed(style === 'short' && ms < 10_000 ? 1 : 0);
  return `${count} ${unit[style]}${style === 'long' && count !== '1' ? 's' : ''}`;
}
