// The names of a release's objects.
import { claimOfPod } from './volume-marks.ts';

interface Named {
  readonly name: string;
}

export const recordConfigMap = ({ name }: Named): string => `${name}-cluster`;
export const kitConfigMap = ({ name }: Named): string => `${name}-config`;
export const podName = ({ name }: Named, ordinal: number): string => `${name}-${ordinal}`;
export const backupClaimName = ({ name }: Named): string => `${name}-backup`;
export const claimName = ({ name }: Named, ordinal: number): string =>
  claimOfPod(`${name}-${ordinal}`);

/** The ordinal of the pod that a URL points to, or undefined if it is not one of ours. */
export function ordinalOf({ name }: Named, url: string): number | undefined {
  const host = URL.canParse(url) ? new URL(url).hostname : '';
  const [first = ''] = host.split('.');
  const number = first.startsWith(`${name}-`) ? first.slice(name.length + 1) : '';
  return /^\d+$/.test(number) ? Number(number) : undefined;
}
