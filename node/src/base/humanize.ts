// Formats durations and sizes as etcd's logs do (Go's time.Duration and dustin/go-humanize).

const SIZE_UNITS = ['B', 'kB', 'MB', 'GB', 'TB', 'PB'];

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
  if (bytes < 10) return `${bytes} B`;
  const power = Math.min(Math.floor(Math.log10(bytes) / 3 + 1e-9), SIZE_UNITS.length - 1);
  const value = Math.floor((bytes / 1000 ** power) * 10 + 0.5) / 10;
  return `${value < 10 ? value.toFixed(1) : roundHalfToEven(value)} ${SIZE_UNITS[power]}`;
}

/** Go's %.0f. */
function roundHalfToEven(value: number): number {
  const below = Math.floor(value);
  const isHalf = value - below === 0.5;
  return isHalf ? below + (below % 2) : Math.round(value);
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
