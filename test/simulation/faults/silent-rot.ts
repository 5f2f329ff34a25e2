// Changes a value in pages that have no checksum, on one member or on a majority, as when one
// damaged file has been copied. Only the comparison can notice, and nothing may be overwritten
// until the operator chooses. Clients avoid those members meanwhile.
import { bytesFromLatin1 } from '../../../node/src/foundation/base/index.ts';
import { withoutChecksums } from '../../../node/src/store/storage/backend/testing/raw-file.ts';
import { KVService } from '../../../node/src/foundation/wire/gen/rpc.ts';
import { peerUrlOf } from '../cluster/directory.ts';
import { DATABASE, DATA_DIR, type Host } from '../cluster/host.ts';
import type { FaultMaker, Nemesis } from './nemesis.ts';
import { hasLongLog } from './rot.ts';

const CANARY = { key: bytesFromLatin1('!canary'), value: bytesFromLatin1('a healthy canary') };
const ROTTEN = bytesFromLatin1('a healthy cAnary');
/** Long enough for the canary to reach every database. */
const COMMIT_MS = 1_000;
const POLL_MS = 100;
const ALERT_MS = 60_000;
/** The time that the members get to do harm before the operator acts. */
const OPERATOR_MS = 3_000;

/** `how` is `one` or `majority`. */
export const silentRot: FaultMaker = (fault, nemesis) => {
  const host = nemesis.target(fault);
  const hosts = nemesis.memberHosts();
  if (host === undefined || !nemesis.mayDamage(host) || !hasLongLog(nemesis)) return undefined;
  if (hosts.some(({ isDamaged }) => isDamaged)) return undefined;
  const others = hosts.filter((one) => one !== host);
  const [victims, healthy] = fault.how === 'majority' ? [others, [host]] : [[host], others];
  nemesis.damaged = host;
  void run(nemesis, victims, healthy[0]!, host); // mayDamage requires three members
  return victims.map(({ name }) => name).join(' and ');
};

/** @param odd the member that differs from the majority */
async function run(nemesis: Nemesis, victims: Host[], healthy: Host, odd: Host): Promise<void> {
  const { operator, scheduler, violated } = nemesis.parts;
  await operator.ask(KVService.put, CANARY);
  while (!victims.every((host) => host.process?.isServing === true && has(host, CANARY.value)))
    await scheduler.pause(COMMIT_MS);
  await scheduler.pause(COMMIT_MS);
  for (const host of victims) change(host, nemesis);
  if (victims.includes(odd)) await expectNoBackup(odd, nemesis);
  const deadlineMs = scheduler.nowMs + ALERT_MS;
  while (odd.process?.integrity?.check?.hasNoMajority !== true) {
    if (scheduler.nowMs > deadlineMs) return violated('silentDifference', `${odd.name} is silent`);
    await scheduler.pause(POLL_MS);
  }
  await scheduler.pause(OPERATOR_MS);
  for (const host of victims) {
    host.kill('process');
    host.disk.setContent(
      `${DATA_DIR}/member/quarantined`,
      bytesFromLatin1(peerUrlOf(healthy.name)),
    );
    host.isDamaged = true;
    host.start();
    while (host.process?.isServing !== true) await scheduler.pause(POLL_MS);
    if (has(host, ROTTEN)) violated('quarantine', `${host.name} starts with its wrong database`);
    host.isDamaged = false;
  }
  // A difference that was seen before the rebuild may still be reported.
  await scheduler.pause(OPERATOR_MS);
  for (const host of victims) host.isRotten = false;
  nemesis.watchDamaged();
}

const has = ({ disk }: Host, value: Uint8Array): boolean =>
  Buffer.from(disk.contentOf(DATABASE)).includes(Buffer.from(value));

function change(host: Host, nemesis: Nemesis): void {
  host.kill('process');
  host.isRotten = true;
  const file = Buffer.from(withoutChecksums(host.disk.contentOf(DATABASE)));
  for (let at = file.indexOf(CANARY.value); at >= 0; at = file.indexOf(CANARY.value, at))
    file.set(ROTTEN, at);
  host.disk.overwrite(DATABASE, 0, Uint8Array.from(file));
  nemesis.startLater(host, POLL_MS);
}

async function expectNoBackup(host: Host, { parts }: Nemesis): Promise<void> {
  while (host.process?.isServing !== true) await parts.scheduler.pause(POLL_MS);
  const { member, integrity } = host.process;
  const copy = await member?.databaseCopy().catch(() => undefined);
  copy?.close();
  // A write may have given the changed value a checksum.
  if (copy !== undefined && integrity?.scrubber.coverage !== 1)
    parts.violated('corruptCopy', `${host.name} provides a backup with the wrong value`);
}
