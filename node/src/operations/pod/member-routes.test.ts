// Pods of earlier versions parse these responses.
import { expect, test } from 'vitest';
import { EtcdError, textFromUtf8, utf8FromText } from '../../foundation/base/index.ts';
import {
  bufferedRequest,
  dispatch,
  endpointFor,
  type EndpointRequest,
} from '../../store/peer/index.ts';
import { FakeMember } from '../../store/api/testing/fake-member.ts';
import { memberEndpoints } from './member-routes.ts';

const PATH = '/binnacle/members/remove';

async function remove(method: string, body: string, more?: Partial<EndpointRequest>) {
  const removeMember = async (id: bigint): Promise<void> => {
    if (id !== 0xan) throw new EtcdError('MemberNotFound');
  };
  const { api, leader } = await FakeMember.start();
  const addMember = () => expect.unreachable('the route adds no member');
  const member = { ...api, leader, addMember, removeMember };
  const endpoints = memberEndpoints(member, 0);
  const request = { ...bufferedRequest(method, PATH, {}, utf8FromText(body)), ...more };
  const response = await dispatch(endpointFor(endpoints, PATH)!, request);
  return `${response.status} ${textFromUtf8(response.body)}`;
}

test('a change responds in the released format', async () => {
  expect(await remove('POST', '{"id":"a"}')).toBe('200 {}\n');
  expect(await remove('POST', '{"id":"b"}')).toBe(
    '409 {"code":"MemberNotFound","message":"etcdserver: member not found"}\n',
  );
  expect(await remove('POST', '{}')).toMatch(/^400 \{"code":"BadRequest","message":".+"\}\n$/);
  expect(await remove('GET', '')).toBe('405 Method Not Allowed\n');
  const body = () => Promise.reject(new EtcdError('RequestTooLarge'));
  expect(await remove('POST', '', { body })).toBe(
    '400 {"code":"BadRequest","message":"body too large"}\n',
  );
});
