// txn: reads three blocks from standard input, each terminated by an empty line: comparisons,
// success requests and failure requests.
import { compare, type Relation } from '../../../foundation/client/index.ts';
import {
  KVService,
  RequestOp,
  TxnRequest,
  TxnResponse,
  type Compare,
} from '../../../foundation/wire/gen/rpc.ts';
import type { Command } from '../../terminal/commands.ts';
import { InputError, UsageError } from '../../terminal/errors.ts';
import { boolFlag, parseLine, type FlagSpec, type Flags } from '../../terminal/flags.ts';
import { txnFields } from './fields.ts';
import { inFormats, printResponse, print } from './format.ts';
import { leaseIdOf } from './ids.ts';
import {
  DELETE_FLAGS,
  GET_FLAGS,
  PUT_FLAGS,
  deleteRequest,
  getRequest,
  putRequest,
} from './requests.ts';
import { unaryCall } from './session.ts';
import { printTxn } from './simple.ts';
import { inputLines } from './standard-input.ts';
import { unquoted } from './unquoted.ts';
import { wordsOf } from './words.ts';

export const TXN_COMMAND: Command = {
  name: 'txn',
  summary: 'Run a transaction read from standard input',
  description:
    'The input has three parts, each terminated by an empty line: the comparisons, the requests to run if all comparisons succeed, and the requests to run otherwise.',
  examples: ['binnacle ctl txn --interactive'],
  flags: [{ ...boolFlag('interactive', 'Prompt for each of the three parts.'), short: 'i' }],
  run: inFormats(['json', 'fields', 'protobuf'], txn),
};

async function txn(_: readonly string[], flags: Flags): Promise<void> {
  const request = await readTransaction(flags.bool('interactive'));
  const response = await unaryCall(flags, KVService.txn, request);
  printResponse(flags, {
    message: [TxnResponse, response],
    fields: (hex) => txnFields(response, hex),
    simple: (out, hex) => printTxn(out, response, hex),
  });
}

/**
 * The third empty line completes the transaction, so interactive users need not close the input.
 * @throws InputError if the input ends earlier, because a partial transaction must not be committed
 */
async function readTransaction(withTitles: boolean): Promise<TxnRequest> {
  const lines = inputLines();
  const readBlock = async <T>(title: string, parse: (line: string) => T | Promise<T>) => {
    if (withTitles) print(`${title}\n`);
    const parsed: T[] = [];
    for (;;) {
      const { value, done } = await lines.next();
      if (done === true)
        throw new InputError('EOF: each of the three parts must end with an empty line');
      const line = value.trim();
      if (line === '') return parsed;
      parsed.push(await parse(line));
    }
  };
  try {
    const conditions = await readBlock('compares:', parseCompare);
    const success = await readBlock('success requests (get, put, del):', parseOperation);
    const failure = await readBlock('failure requests (get, put, del):', parseOperation);
    return { compare: conditions, success, failure };
  } finally {
    await lines.return();
  }
}

const invalidLine = (line: string, hint: string): InputError =>
  new InputError(`invalid line in the transaction: ${line}; ${hint}`);

const QUOTED = /"(?:[^"\\]|\\.)*"|`[^`]*`/.source;
const COMPARISON = new RegExp(`^(\\w+)\\((${QUOTED})\\)\\s*(=|!=|<|>)\\s*(${QUOTED})$`);

/** For example `mod("key") > "0"`. */
function parseCompare(line: string): Compare {
  const match = COMPARISON.exec(line);
  const [, target = '', quotedKey = '', relation = '', quotedValue = ''] = match ?? [];
  const key = unquoted(quotedKey);
  const value = unquoted(quotedValue);
  if (key === undefined || value === undefined)
    throw invalidLine(line, 'write a comparison as in mod("key") > "0", with both quotes');
  const is = relation as Relation; // guaranteed by the pattern
  const text = Buffer.from(value).toString();
  const number = (): number => {
    if (!/^[+-]?\d+$/.test(text))
      throw invalidLine(line, `${target} is compared with a whole number`);
    return Number(text);
  };
  switch (target) {
    case 'ver':
    case 'version':
      return compare.version(key, is, number());
    case 'c':
    case 'create':
      return compare.createRevision(key, is, number());
    case 'm':
    case 'mod':
      return compare.modRevision(key, is, number());
    case 'val':
    case 'value':
      return compare.value(key, is, value);
    case 'lease':
      return compare.lease(key, is, leaseIdOf(text));
    default:
      throw invalidLine(line, 'compare version, create, mod, value or lease');
  }
}

async function parseOperation(line: string): Promise<RequestOp> {
  const [command, ...rest] = wordsOf(line);
  if (rest.length === 0) throw invalidLine(line, 'a request is get, put or del, followed by a key');
  const parse = (specs: readonly FlagSpec[]): [Uint8Array[], Flags] => {
    try {
      const { words, flags } = parseLine(rest, specs);
      return [words.map((word) => Buffer.from(word, 'latin1')), flags];
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      throw invalidLine(line, error.message);
    }
  };
  switch (command) {
    case 'get':
      return RequestOp.create({ requestRange: getRequest(...parse(GET_FLAGS)) });
    case 'put': {
      const noInput = () => Promise.resolve(new Uint8Array());
      return RequestOp.create({ requestPut: await putRequest(...parse(PUT_FLAGS), noInput) });
    }
    case 'del':
      return RequestOp.create({ requestDeleteRange: await deleteRequest(...parse(DELETE_FLAGS)) });
    default:
      throw invalidLine(line, 'a request starts with get, put or del');
  }
}
