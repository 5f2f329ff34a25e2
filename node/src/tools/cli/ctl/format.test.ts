import { expect, test } from 'vitest';
import { AlarmResponse, AlarmType } from '../../../foundation/wire/gen/rpc.ts';
import { jsonText } from '../../../foundation/wire/json/go-json.ts';
import { messageJson } from './message-json.ts';

test('alarms are numbers in JSON, as in protobuf', () => {
  const { NOSPACE, CORRUPT } = AlarmType;
  const alarms = [NOSPACE, CORRUPT].map((alarm) => ({ memberId: 7n, alarm }));
  expect(jsonText(messageJson(AlarmResponse, AlarmResponse.create({ alarms })))).toBe(
    '{"alarms":[{"memberID":7,"alarm":1},{"memberID":7,"alarm":2}]}',
  );
});
