// The `binnacle.Archive` gRPC service.
import { headerOf, unary, type Registration } from '../../api/index.ts';
import {
  CLUSTER_REFERENCE,
  GrpcStatus,
  StatusError,
  installationText,
} from '../../../foundation/base/index.ts';
import { ArchiveService, ArchiveStatusResponse } from '../../../foundation/wire/gen/archive.ts';
import type { Member } from '../member/member.ts';
import type { PeerCalls } from '../peer-api/peer-calls.ts';
import { formerMembers, installationOf, promotionIn } from '../../member-data/index.ts';
import type { Archiving } from './archiving.ts';
import { stepDownAsSuperseded, stepDownFor } from './step-down.ts';

const MAX_READ_BYTES = 4 * 1024 ** 2;
const MAX_ERROR_LENGTH = 1_000;
const INSTALLATION_ID = /^[0-9a-f]{16}$/;
const TIMELINE = /^[\w-]{0,64}$/;

export function archiveService(
  member: Member,
  archiving: Archiving,
  calls: PeerCalls,
): Registration[] {
  const { access, state } = member;
  return [
    unary(ArchiveService.readLog, async ({ fromIndex, maxBytes }, call) => {
      await access.requireRoot(call);
      // The caller takes an index beyond the applied one as proof of a different history, so this
      // member must be up to date.
      if (fromIndex > state.appliedIndex) await member.linearizableRead();
      const { appliedIndex } = state;
      const limitBytes = Math.min(maxBytes, MAX_READ_BYTES);
      const entries = await archiving.log.read(fromIndex, limitBytes);
      return { header: headerOf(member), entries, appliedIndex, isLeader: member.isLeader };
    }),
    unary(ArchiveService.report, async (request, call) => {
      await access.requireRoot(call);
      if (!TIMELINE.test(request.timeline)) {
        throw new StatusError(GrpcStatus.InvalidArgument, 'invalid timeline id');
      }
      const previousTimeline = archiving.status()?.timeline ?? '';
      const error = request.error.slice(0, MAX_ERROR_LENGTH);
      const timestamp = await archiving.accept({ ...request, error });
      return { header: headerOf(member), timestamp, previousTimeline };
    }),
    unary(ArchiveService.status, async (_request, call) => {
      await access.requireLogin(call);
      const header = headerOf(member);
      const status = archiving.status();
      if (status === undefined) return ArchiveStatusResponse.create({ header });
      const silentMs = Math.floor(member.world.clock.wallMs() - status.reportedMs);
      return { ...status, header, sinceReportMs: Math.max(0, silentMs) };
    }),
    unary(ArchiveService.origin, async (_request, call) => {
      await access.requireLogin(call);
      const meta = state.backend.bucket('meta');
      const promotion = promotionIn(meta);
      const installation = installationOf(member);
      return {
        header: headerOf(member),
        formerMembers: formerMembers(meta),
        isAuthEnabled: state.auth.isEnabled,
        steppedDownFor: state.stepDown.current?.successor ?? '',
        stepDown: state.stepDown.current ? JSON.stringify(state.stepDown.current) : '',
        promotion: promotion === undefined ? '' : JSON.stringify(promotion),
        installation: installation === undefined ? '' : installationText(installation),
      };
    }),
    unary(ArchiveService.stepDown, async ({ successor, successorId, isSuperseded }, call) => {
      await access.requireRoot(call);
      if (!CLUSTER_REFERENCE.test(successor))
        throw new StatusError(GrpcStatus.InvalidArgument, 'invalid name of the successor');
      if (!INSTALLATION_ID.test(successorId) && !(isSuperseded && successorId === ''))
        throw new StatusError(
          GrpcStatus.InvalidArgument,
          "a step-down needs the token from the standby's status, not its name",
        );
      const named = { name: successor, id: successorId || undefined };
      if (isSuperseded) await stepDownAsSuperseded(member, named);
      else await stepDownFor(member, calls, named);
      return { header: headerOf(member) };
    }),
  ];
}
