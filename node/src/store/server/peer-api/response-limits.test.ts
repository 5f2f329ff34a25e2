// A response above its route's limit is an error that no retry cures.
import { expect, test } from 'vitest';
import { jsonFromMembers } from '../../apply/index.ts';
import { MAX_LANDMARKS, jsonFromLandmarks } from '../../integrity/history/landmarks.ts';
import { RESPONSE_LIMIT_BYTES } from '../../peer/limits.ts';
import { PEER_ROUTES } from '../../../foundation/wire/peer-routes.ts';
import type { Route } from '../../../foundation/wire/route.ts';
import { MAX_RENEWALS, bytesFromTtls } from './renewal-body.ts';

const MOST = Number.MAX_SAFE_INTEGER;
const urls = Array.from({ length: 100 }, (_, i) => `https://${'a'.repeat(250)}:${i}`);
const member = { id: 2n ** 64n - 1n, name: 'n', peerUrls: urls, clientUrls: urls, isLearner: true };
const members = jsonFromMembers(Array(100).fill(member));
const landmark = { index: MOST, term: MOST, checksum: MOST };

test.for([
  ['members', members],
  ['promote', members],
  ['membership', members],
  ['addMember', members],
  ['survey', members],
  ['history', jsonFromLandmarks(Array(MAX_LANDMARKS).fill(landmark))],
  ['renewLeases', bytesFromTtls(Array(MAX_RENEWALS).fill(1))],
] as const)('the largest response of %s is within its limit', ([name, body]) => {
  const { maxResponseBytes = RESPONSE_LIMIT_BYTES }: Route = PEER_ROUTES[name];
  expect(body.length).toBeLessThanOrEqual(maxResponseBytes);
});
