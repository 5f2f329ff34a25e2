import { expect, test } from 'vitest';
import { Authority } from '../../foundation/platform/testing/certificates.ts';
import { checkOwnCertificates, type OwnCertificates } from './own-certificates.ts';
import { podsOf } from './pods.ts';
import { wait, type Decision } from './situation.ts';

const DOMAIN = 'b-headless.shop.svc.cluster.local';
const KUBERNETES = { statefulSet: 'b', service: 'b-headless', clusterDomain: 'cluster.local' };
const authority = await Authority.create('company');

interface Case {
  readonly ordinal?: number;
  /** The first label of the only name. */
  readonly server?: string;
  readonly peer?: string;
  readonly commonName?: string;
  readonly ca?: string;
  readonly decision?: Pick<Decision, 'kind'>;
}

async function verdictOn(given: Case): Promise<string> {
  const {
    ordinal = 3,
    commonName = 'b-peer',
    ca = authority.pem,
    decision = { kind: 'join' },
  } = given;
  const issue = async (label = '*') => {
    const { certificate, key } = await authority.issueServer(commonName, [
      `dns:${label}.${DOMAIN}`,
    ]);
    return { cert: certificate, key, ca };
  };
  const own: OwnCertificates = {
    server: await issue(given.server),
    peer: await issue(given.peer),
    peerTls: { allowedCommonName: ['b-peer'] },
  };
  const pods = podsOf(KUBERNETES, { POD_NAME: `b-${ordinal}`, POD_NAMESPACE: 'shop' });
  const verdict = await checkOwnCertificates(
    own,
    pods,
    { replicas: 4 },
    decision as Decision,
    Date.now(),
  );
  return verdict ? `${verdict.isBlocking ? 'waits' : 'warns'}: ${verdict.reason}` : 'starts';
}

test.each<[string, Case, RegExp]>([
  ['wildcards', {}, /^starts/],
  ['only its own names', { peer: 'b-3', server: 'b-3' }, /^starts/],
  ['no peer name', { peer: 'b-0' }, /^waits.*peer certificate lacks the name b-3\./],
  ['a partial wildcard for peers', { peer: 'b*' }, /^waits/],
  ['a wrong common name', { commonName: 'etcd' }, /^waits.*"etcd", but members accept only b-peer/],
  ['another CA', { ca: (await Authority.create('other')).pem }, /^waits.*is rejected/],
  ['no server name', { server: 'b-0' }, /^waits.*server certificate lacks the name b-3\./],
  ['a partial wildcard for clients', { server: 'b*' }, /^warns/],
  ['no server name, as a replacement', { server: 'b-0', decision: { kind: 'replace' } }, /^warns/],
  ['no server name, as the temporary member', { ordinal: 9, server: 'b-0' }, /^warns/],
  ['no peer name, as the temporary member', { ordinal: 9, peer: 'b-0' }, /^waits.*b-9\./],
  ['no peer name, and data', { peer: 'b-0', decision: { kind: 'resume' } }, /^starts/],
  ['no peer name, as the first member', { peer: 'x', decision: { kind: 'create' } }, /^starts/],
  [
    'no name of the members',
    { peer: 'b-3', decision: wait('WaitingForMembers', '') },
    /^waits.*b-0\./,
  ],
])('a pod with %s', async (_title, given, expected) => {
  expect(await verdictOn(given)).toMatch(expected);
});
