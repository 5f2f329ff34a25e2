// `npm run status`: prints the status as a table or as JSON.
import { setTimeout as sleep } from 'node:timers/promises';
import { agreedToken } from '../../foundation/wire/standby-progress.ts';
import { formatId, printable } from '../../foundation/base/index.ts';
import { isDrill, promotionSummary } from '../../operations/standby-state/index.ts';
import { commandLineFor } from '../../foundation/platform/index.ts';
import { readClientState } from '../../store/server-flags/client-state.ts';
import { clientStatuses, stateLines } from '../status/index.ts';
import { localArchiveState } from './archiver.ts';
import { observeState } from './cluster-state.ts';
import { readConfigStatus } from './config-status.ts';
import { parseLocalConfig } from './config-watch.ts';
import { readConfigIfThere } from './files.ts';
import { shellLines } from './hints.ts';
import { accessTo } from './member-flags.ts';
import { Observer, type MemberView } from './observer.ts';
import type { Paths } from './paths.ts';
import { readRun, runningMembers, runningSupervisor } from './run-file.ts';
import { isStandby, requireState, type ClusterState } from './state.ts';
import { renderTable } from './table.ts';

const RATE_INTERVAL_MS = 500;
/** Includes the handshake. No later poll corrects a slow member that was shown as starting. */
const POLL_TIMEOUT_MS = 3_000;

/**
 * @returns false if the cluster is not running
 * @throws Problem if the directory has no cluster
 */
export async function showStatus(paths: Paths, asJson: boolean): Promise<boolean> {
  const state = requireState(paths);
  const run = readRun(paths);
  const supervisor = await runningSupervisor(paths, run);
  const pids = runningMembers(paths, run);
  const observer = new Observer(paths, POLL_TIMEOUT_MS);
  const follows = supervisor !== undefined && isStandby(state);
  const look = () =>
    observer.poll(state, (name) => ({ pid: pids.get(name), isStandby: follows }), !asJson);
  const observed = supervisor === undefined ? undefined : observeState(accessTo(paths, state));
  let views = await look();
  if (!asJson && pids.size > 0) {
    await sleep(RATE_INTERVAL_MS); // a rate needs two readings
    views = await look();
  }
  const waiting = pids.size > 0 ? await observer.lostStates(state) : [];
  const roles = supervisor === undefined ? [] : await observer.roleStates(state);
  const promotion = follows ? undefined : state.standby?.promotion;
  const token = agreedToken(
    roles.map((one) => one.token),
    state.members.length,
  );
  observer.forget();
  const startedAt = supervisor === undefined ? undefined : run?.startedAt;
  const archive =
    supervisor !== undefined && !follows && !isDrill(state.standby) && isArchiving(paths)
      ? await localArchiveState()
      : undefined;
  const clients =
    supervisor === undefined ? [] : clientStatuses(readClientState(paths.root), Date.now());
  const configuration = await readConfigStatus(paths);
  const cluster = await observed;
  if (asJson) {
    const status = {
      ...jsonStatus(paths, state, views),
      state: cluster,
      configuration,
      archive,
      ...(clients.length > 0 && { clients }),
      ...(waiting.length > 0 && { waiting }),
      ...(roles.length > 0 && { standby: roles }),
      ...(token !== '' && { stepDownFor: token }),
      ...(promotion && { promotion: promotionSummary(promotion) }),
    };
    process.stdout.write(`${JSON.stringify(status, undefined, 2)}\n`);
  } else {
    const uptimeMs = startedAt === undefined ? undefined : Date.now() - Date.parse(startedAt);
    printTable(state, views, uptimeMs, supervisor);
    for (const line of cluster ? stateLines(cluster, true) : []) process.stdout.write(`${line}\n`);
    for (const { what, advice } of waiting.filter((one) => one.what !== cluster?.cause))
      process.stdout.write(`! ${printable(what)}\n  → ${advice}\n`);
    for (const { name, state: code, summary } of roles)
      process.stdout.write(
        `${name}: ${code === 'stepped-down' ? 'stepped down' : 'standby'}: ${printable(summary)}\n`,
      );
    if (token !== '') process.stdout.write(`stepDownFor: ${printable(token)}\n`);
    if (promotion) process.stdout.write(`promoted: ${printable(promotionSummary(promotion))}\n`);
    if (configuration !== undefined) {
      const lines = [configuration.state, ...configuration.details, ...configuration.notes];
      process.stdout.write(`cluster.yaml: ${lines.map((line) => printable(line)).join('\n  ')}\n`);
    }
    if (archive !== undefined) process.stdout.write(`archive: ${archive.summary}\n`);
    for (const { summary } of clients) process.stdout.write(`client ${printable(summary)}\n`);
    if (supervisor !== undefined)
      process.stdout.write(`\n${shellLines(accessTo(paths, state)).join('\n')}\n`);
  }
  return supervisor !== undefined;
}

/** The documented JSON format. Fields reported by a member are null if it does not respond. */
export function jsonStatus(
  paths: Paths,
  state: ClusterState,
  views: readonly MemberView[],
): Record<string, unknown> {
  const access = accessTo(paths, state);
  return {
    endpoints: access.endpoints,
    caFile: access.caFile ?? null,
    certFile: access.certFile ?? null,
    keyFile: access.keyFile ?? null,
    members: views.map((view) => ({
      name: view.name,
      id: view.status?.header === undefined ? null : formatId(view.status.header.memberId),
      role: view.role,
      pid: view.pid ?? null,
      clientUrl: view.clientUrl,
      peerUrl: view.peerUrl,
      dataDir: view.dataDir,
      revision: view.status?.header?.revision ?? null,
      dbSize: view.status?.dbSize ?? null,
    })),
  };
}

function isArchiving(paths: Paths): boolean {
  try {
    return parseLocalConfig(readConfigIfThere(paths.configFile) ?? '').backup.continuous;
  } catch {
    return false; // the supervisor reports an invalid file
  }
}

function printTable(
  state: ClusterState,
  members: readonly MemberView[],
  uptimeMs: number | undefined,
  supervisorPid: number | undefined,
): void {
  const width = process.stdout.isTTY ? process.stdout.columns : 200;
  const color = process.stdout.isTTY && (process.env['NO_COLOR'] ?? '') === '';
  const footer =
    supervisorPid === undefined
      ? [`not running; start it with \`${commandLineFor('up')}\``]
      : [`supervisor: process ${supervisorPid} · stop it with \`${commandLineFor('up --stop')}\``];
  const { name: cluster, tls } = state;
  const model = { cluster, tls, desired: members.length, uptimeMs, members, footer };
  process.stdout.write(`${renderTable(model, { width, color }).join('\n')}\n`);
}
