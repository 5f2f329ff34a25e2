// Prints watch responses.
import type { WatchResponse as Response } from '../../../foundation/client/index.ts';
import { EventType, type Event } from '../../../foundation/wire/gen/kv.ts';
import { WatchResponse } from '../../../foundation/wire/gen/rpc.ts';
import type { Flags } from '../../terminal/flags.ts';
import { watchFields } from './fields.ts';
import { formatOf, printResponse, print } from './format.ts';
import { headerJson, messageJson } from './message-json.ts';
import type { Printer } from './printer.ts';
import { printKeyValue } from './simple.ts';

export function showEvents(flags: Flags, { header, events: changes }: Response): void {
  const events = changes.map(({ type, kv, prevKv }) => ({
    type: type === 'put' ? EventType.PUT : EventType.DELETE,
    kv,
    prevKv,
  }));
  const format = formatOf(flags);
  // etcdctl also prints this line in JSON and protobuf output, where it breaks parsers.
  if (events.length === 0 && (format === 'simple' || format === 'fields'))
    print(`progress notify: ${header.revision}\n`);
  const message = WatchResponse.create({ header, events });
  printResponse(flags, {
    message: [WatchResponse, message],
    json: () => ({
      Header: headerJson(header),
      Events: messageJson(WatchResponse, message)['events'] ?? [],
      CompactRevision: 0,
      Canceled: false,
      Created: false,
      CancelReason: '',
    }),
    fields: (hex) => watchFields(header, events, hex),
    simple: (out, hex) => events.forEach((event) => printEvent(out, event, hex)),
  });
}

function printEvent(out: Printer, { type, kv, prevKv }: Event, hex: boolean): void {
  out.ascii(type === EventType.PUT ? 'PUT\n' : 'DELETE\n');
  if (prevKv !== undefined) printKeyValue(out, prevKv, hex);
  if (kv !== undefined) printKeyValue(out, kv, hex);
}
