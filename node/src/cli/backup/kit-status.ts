// Decides whether a command in a pod of the kit reports to the ConfigMap NAME-backup-status. Alerts
// and `doctor` take that as the state of this cluster's backups at the configured destination.
import { resolve } from 'node:path';
import { parseS3Url } from '../../backup/destinations/s3-url.ts';
import {
  kitDestination,
  parseAzureUrl,
  parseGcsUrl,
  serviceOf,
} from '../../backup/destinations/urls.ts';
import { kubernetesStatus, type StatusSink } from '../../backup/status.ts';
import type { SelectedKit } from '../../kubernetes/index.ts';
import type { Flags } from '../../terminal/flags.ts';

/** Undefined if the command writes to another destination, or backs up another cluster. */
export function kitStatus(
  url: string,
  flags: Flags,
  kit: SelectedKit,
  note: (line: string) => void,
): StatusSink | undefined {
  const isOwnCluster = ['', kit.name].includes(flags.text('cluster-name'));
  // Without a configured destination, there is no failure to hide.
  if (isOwnCluster && (kit.backup === null || isSamePlace(url, kitDestination(kit.backup))))
    return kubernetesStatus(kit, note);
  note(
    `ConfigMap ${kit.name}-backup-status is not updated, because it describes only this cluster's backups at the configured destination`,
  );
  return undefined;
}

function isSamePlace(url: string, configured: string): boolean {
  if (url === configured) return true;
  try {
    return placeOf(url) === placeOf(configured);
  } catch {
    // The command reports the invalid URL when it opens the destination.
    return false;
  }
}

/** Leaves out what does not change where backups are stored, such as a trailing slash or `sse`. */
function placeOf(url: string): string {
  const service = serviceOf(url);
  if (service === undefined) return resolve(url);
  const parse = { s3: parseS3Url, azure: parseAzureUrl, gcs: parseGcsUrl }[service];
  const place = parse(url);
  const root = 'bucket' in place ? place.bucket : `${place.account}/${place.container}`;
  return [service, place.endpoint.replace(/\/+$/, ''), root, place.prefix].join(' ');
}
