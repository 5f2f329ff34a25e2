// Identifies the callers who may see user data on the HTTP pages of a member.
import type { HttpRequest } from '../../rpc/index.ts';
import type { Member } from '../member/member.ts';

/** Requires the root role, or a verified certificate if authentication is disabled. */
export async function isAdministrator(
  { access }: Pick<Member, 'access'>,
  { headers, certificateCommonName }: HttpRequest,
): Promise<boolean> {
  if (!access.isEnabled) return certificateCommonName !== undefined;
  const header = (name: string) => (name === 'authorization' ? headers[name] : undefined);
  return access.requireRoot({ header, certificateCommonName }).then(
    () => true,
    () => false,
  );
}
