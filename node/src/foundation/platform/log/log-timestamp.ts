// Timestamp formatting for logs.

/** Go's layout 2006-01-02T15:04:05.000000Z0700 in local time. */
export function formatTimestamp(micros: number): string {
  const ms = Math.floor(micros / 1000);
  const offsetMinutes = -new Date(ms).getTimezoneOffset();
  const local = new Date(ms + offsetMinutes * 60_000).toISOString().slice(0, 23);
  const fraction = String(micros - ms * 1000).padStart(3, '0');
  return `${local}${fraction}${formatOffset(offsetMinutes)}`;
}

function formatOffset(offsetMinutes: number): string {
  if (offsetMinutes === 0) return 'Z';
  const size = Math.abs(offsetMinutes);
  const hours = String(Math.floor(size / 60)).padStart(2, '0');
  return `${offsetMinutes < 0 ? '-' : '+'}${hours}${String(size % 60).padStart(2, '0')}`;
}
