// Parses the client-api-version header (`major.minor`) into a number that is cheap to count.

export const UNKNOWN_VERSION = 0;
const MINORS = 1000;

/**
 * Returns UNKNOWN_VERSION for anything else, so that arbitrary client input cannot become a metric
 * label.
 */
export function clientVersionFrom(text: string): number {
  const [, major, minor] = /^(\d{1,3})\.(\d{1,3})$/.exec(text) ?? [];
  return major === undefined ? UNKNOWN_VERSION : Number(major) * MINORS + Number(minor);
}

export function clientVersionText(version: number): string {
  if (version === UNKNOWN_VERSION) return 'unknown';
  return `${Math.floor(version / MINORS)}.${version % MINORS}`;
}
