// The peer endpoints of the data check: hashes, and a verified copy of the database for a rebuild.
import { formatId, messageOf, parseId, type Timer } from '../../../foundation/base/index.ts';
import { positionIn } from '../../apply/index.ts';
import type { CheckedMember } from '../deps.ts';
import {
  endpoint,
  json,
  plain,
  withFailure,
  type Endpoint,
  type EndpointResponse,
} from '../../peer/index.ts';
import { PEER_ROUTES } from '../../../foundation/wire/peer-routes.ts';
import type { Route } from '../../../foundation/wire/route.ts';
import { STATUS_CHANGED, reaches } from './comparer.ts';
import type { DataCheck } from './data-check.ts';
import { CHUNK_BYTES, fieldsIn, hashRequestIn, isInteger } from './parts.ts';

/** An open copy keeps the database from reusing pages, so an abandoned one is closed. */
const IDLE_TIMEOUT_MS = 60_000;

const INVALID = 'error unmarshalling request\n';

/** Why the database must not be copied, if there is a reason. */
type Objection = (isChosen: boolean) => Promise<string | undefined> | string | undefined;

export function dataCheckEndpoints(
  member: CheckedMember,
  check: DataCheck,
  objection: Objection,
): Endpoint[] {
  const copies = new Copies(member, objection);
  const inCluster = (route: Route, serve: (body: Uint8Array) => Promise<EndpointResponse>) =>
    endpoint(route, async (request) => {
      if (request.header('x-etcd-cluster-id') !== formatId(member.membership.clusterId))
        return plain(412, 'cluster ID mismatch\n');
      return serve(await request.body());
    });
  return withFailure(failure, [
    inCluster(PEER_ROUTES.hashPart, (body) => hashPart(member, check, body)),
    inCluster(PEER_ROUTES.openCopy, (body) => copies.open(body)),
    inCluster(PEER_ROUTES.readCopy, (body) => copies.next(body)),
  ]);
}

const failure = (error: unknown): EndpointResponse => plain(500, `${messageOf(error)}\n`);

async function hashPart(
  member: CheckedMember,
  check: DataCheck,
  body: Uint8Array,
): Promise<EndpointResponse> {
  const request = hashRequestIn(body);
  if (request === undefined) return plain(400, INVALID);
  const { part, isUrgent, compactRevision } = request;
  if (!(await reaches(member, request.index))) return plain(503, 'the member is catching up\n');
  const found = await check.hasher.hash(part, isUrgent, compactRevision);
  if (found === undefined) return plain(STATUS_CHANGED, 'the data was compacted or replaced\n');
  if (found.salts !== request.salts) return plain(STATUS_CHANGED, 'the salts differ\n');
  const { hash, index } = found;
  const isComparable = part.name === 'keys' || index === request.index;
  if (isComparable && hash !== (request.hash ?? hash)) check.investigate(part);
  return json(JSON.stringify({ memberId: formatId(member.localId), hash, index }));
}

interface OpenCopy {
  readonly index: number;
  readonly chunks: AsyncGenerator<Uint8Array>;
  readonly release: () => void;
  offset: number;
  timer: Timer;
}

/** At most one open copy for each member that is being rebuilt. */
class Copies {
  private readonly member: CheckedMember;
  private readonly objection: Objection;
  private readonly copies = new Map<string, OpenCopy>();

  constructor(member: CheckedMember, objection: Objection) {
    this.member = member;
    this.objection = objection;
  }

  async open(body: Uint8Array): Promise<EndpointResponse> {
    const { member } = this;
    const { memberId, minIndex, isChosen } = fieldsIn(body);
    if (typeof memberId !== 'string' || !isInteger(minIndex)) return plain(400, INVALID);
    const id = parseId(memberId);
    if (id === undefined || formatId(id) !== memberId || member.membership.get(id) === undefined)
      return plain(403, 'the requester is not a member of the cluster\n');
    if (!(await reaches(member, minIndex))) return plain(503, 'the member is catching up\n');
    const objection = await this.objection(isChosen === true);
    if (objection !== undefined) return plain(503, `${objection}\n`);
    const snapshot = await member.state.backend.snapshot();
    const { index } = positionIn((key) => snapshot.get('meta', key));
    this.close(memberId);
    this.copies.set(memberId, {
      index,
      chunks: snapshot.read(CHUNK_BYTES),
      release: () => snapshot.close(),
      offset: 0,
      timer: this.closeLater(memberId),
    });
    const { sizeBytes } = snapshot;
    member.logger.info('sending the database to rebuild a member', {
      to: memberId,
      bytes: sizeBytes,
    });
    return json(JSON.stringify({ index, sizeBytes }));
  }

  /** Responds with the next chunk, which is empty at the end. */
  async next(body: Uint8Array): Promise<EndpointResponse> {
    const { memberId, index, offset } = fieldsIn(body);
    if (typeof memberId !== 'string') return plain(400, INVALID);
    const copy = this.copies.get(memberId);
    if (copy === undefined || copy.index !== index || copy.offset !== offset)
      return plain(410, 'the copy is no longer open at this offset\n');
    copy.timer.cancel();
    copy.timer = this.closeLater(memberId);
    const at = copy.offset;
    copy.offset = NaN; // a repeated request must not receive the following chunk
    const next = await copy.chunks.next().catch((error: unknown) => {
      this.close(memberId);
      throw error;
    });
    const chunk = next.done === true ? new Uint8Array(0) : next.value;
    copy.offset = at + chunk.length;
    if (next.done === true && this.copies.get(memberId) === copy) this.close(memberId);
    return { status: 200, type: 'application/octet-stream', body: chunk };
  }

  private closeLater(memberId: string): Timer {
    return this.member.world.clock.after(IDLE_TIMEOUT_MS, () => this.close(memberId));
  }

  private close(memberId: string): void {
    const copy = this.copies.get(memberId);
    if (copy === undefined) return;
    this.copies.delete(memberId);
    copy.timer.cancel();
    copy.chunks.return(undefined).then(copy.release, copy.release);
  }
}
