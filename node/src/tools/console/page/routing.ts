// The area and its key, prefix or lease are in the URL, so that the Back button works.
export const AREAS = {
  keys: 'Keys',
  usage: 'Usage',
  live: 'Live',
  leases: 'Leases',
  health: 'Health',
} as const;
export type AreaName = keyof typeof AREAS;
export const AREA_NAMES = Object.keys(AREAS) as AreaName[]; // the keys of AREAS

/** For example `#keys/greeting`. JSON escapes cover characters that a URL cannot contain. */
export const addressOf = (area: AreaName, argument = ''): string =>
  `#${area}/${encodeURIComponent(JSON.stringify(argument).slice(1, -1))}`;

export function go(area: AreaName, argument = ''): void {
  location.hash = addressOf(area, argument);
}

export function placeOf(hash: string): { name: AreaName; argument: string } {
  const [, area = '', rest = ''] = /^#([a-z]+)\/?(.*)$/.exec(hash) ?? [];
  const name = AREA_NAMES.find((one) => one === area) ?? 'keys';
  try {
    return { name, argument: String(JSON.parse(`"${decodeURIComponent(rest)}"`)) };
  } catch {
    return { name, argument: '' };
  }
}
