// Commands that make one change to users or roles and print a confirmation.
import type { Method } from '../../wire/index.ts';
import type { ResponseHeader } from '../../wire/gen/rpc.ts';
import { exactly, type Command } from '../../terminal/commands.ts';
import type { Flags } from '../../terminal/flags.ts';
import { headerFields } from './fields.ts';
import { inFormats, printResponse, print } from './format.ts';
import { unaryCall } from './session.ts';

/** Output formats that these commands support. */
export const CHANGE_FORMATS = ['json', 'fields', 'protobuf'] as const;

interface Change<Request, Response> {
  readonly name: string;
  readonly summary: string;
  readonly examples: readonly string[];
  /** One entry per argument. */
  readonly parameters: readonly string[];
  readonly method: Method<Request, Response>;
  request(...args: string[]): Partial<Request>;
  text(...args: string[]): string;
}

interface WithHeader {
  readonly header: ResponseHeader | undefined;
}

export function changeCommand<Request, Response extends WithHeader>({
  name,
  summary,
  examples,
  parameters,
  ...change
}: Change<Request, Response>): Command {
  return {
    name,
    summary,
    examples,
    parameters: parameters.join(' '),
    run: inFormats(CHANGE_FORMATS, async (args, flags) => {
      const given = exactly(args, name, ...parameters);
      await makeChange(flags, change.method, change.request(...given), change.text(...given));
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
