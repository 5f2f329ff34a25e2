// Commands that make one change to users or roles and print a confirmation.
import type { Method } from '../../../foundation/wire/index.ts';
import type { ResponseHeader } from '../../../foundation/wire/gen/rpc.ts';
import { exactly, type Command } from '../../terminal/commands.ts';
import type { Flags } from '../../terminal/flags.ts';
import { headerFields } from './fields.ts';
import { inFormats, printResponse, print } from './format.ts';
import { unaryCall } from './session.ts';

/** Output formats that these commands support. */
export const CHANGE_FORMATS = ['json', 'fields', 'protobuf'] as const;

interface Change<Request, Response> extends Omit<Command, 'parameters' | 'run'> {
  /** One entry per argument. */
  readonly parameters: readonly string[];
  readonly method: Method<Request, Response>;
  request(...args: string[]): Partial<Request>;
  text(...args: string[]): string;
}

interface WithHeader {
  readonly header: ResponseHeader | undefined;
}

export function changeCommand<Request, Response extends WithHeader>(
  change: Change<Request, Response>,
): Command {
  const { parameters, method, request, text, ...command } = change;
  return {
    ...command,
    parameters: parameters.join(' '),
    run: inFormats(CHANGE_FORMATS, async (args, flags) => {
      const given = exactly(args, command.name, ...parameters);
      await makeChange(flags, method, request(...given), text(...given));
    }),
  };
}

/** @param text printed on success */
export async function makeChange<Request, Response extends WithHeader>(
  flags: Flags,
  method: Method<Request, Response>,
  request: Partial<Request>,
  text: string,
): Promise<void> {
  const response = await unaryCall(flags, method, request);
  printResponse(flags, {
    message: [method.response, response],
    fields: (hex) => headerFields(response.header, hex),
    simple: () => print(`${text}\n`),
  });
}
