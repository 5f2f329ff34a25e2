// Encodes gRPC statuses as header blocks (grpc/grpc: doc/PROTOCOL-HTTP2.md).
import {
  DataLossError,
  EtcdError,
  GrpcStatus,
  StatusError,
} from '../../../foundation/base/errors.ts';
import { type HeaderPair, encodeHeaders } from '../hpack/encoder.ts';

const ALLOWED_TYPES = /^application\/grpc(?:$|[+;](.*)$)/s;

/**
 * The lower-case part of a gRPC content type after `+` or `;`. Undefined for other content types.
 */
export function contentSubtype(contentType: string | undefined): string | undefined {
  if (contentType === 'application/grpc') return '';
  const match = ALLOWED_TYPES.exec((contentType ?? '').toLowerCase());
  return match === null ? undefined : (match[1] ?? '');
}

const responseBlocks = new Map<string, Uint8Array>();
const CACHED_TYPES = 16;

/** The response header block, cached per content type. */
export function responseBlock(subtype: string): Uint8Array {
  let block = responseBlocks.get(subtype);
  if (block === undefined) {
    block = encodeHeaders([[':status', '200'], contentType(subtype)]);
    if (responseBlocks.size < CACHED_TYPES) responseBlocks.set(subtype, block);
  }
  return block;
}

export const OK_TRAILERS = encodeHeaders([
  ['grpc-status', '0'],
  ['grpc-message', ''],
]);

export function trailersBlock(status: GrpcStatus, message: string): Uint8Array {
  if (status === GrpcStatus.OK && message === '') return OK_TRAILERS;
  return encodeHeaders(statusPairs(status, message));
}

/** A Trailers-Only response, which has a status but no messages. */
export function trailersOnlyBlock(
  subtype: string,
  status: GrpcStatus,
  message: string,
  httpStatus = 200,
): Uint8Array {
  return encodeHeaders([
    [':status', String(httpStatus)],
    contentType(subtype),
    ...statusPairs(status, message),
  ]);
}

function contentType(subtype: string): HeaderPair {
  return ['content-type', subtype === '' ? 'application/grpc' : `application/grpc+${subtype}`];
}

function statusPairs(status: GrpcStatus, message: string): HeaderPair[] {
  return [
    ['grpc-status', String(status)],
    ['grpc-message', encodeMessage(message)],
  ];
}

/** Clients reject oversized header lists, so truncate the message instead of losing the status. */
const MAX_MESSAGE_CHARACTERS = 4096;

/** Percent-encodes `%` and everything except printable ASCII, as grpc-message requires. */
export function encodeMessage(message: string): string {
  const text = message.slice(0, MAX_MESSAGE_CHARACTERS);
  if (/^[ -$&-~]*$/.test(text)) return text;
  let encoded = '';
  for (const byte of Buffer.from(text, 'utf8')) {
    const plain = byte >= 0x20 && byte <= 0x7e && byte !== 0x25;
    encoded += plain
      ? String.fromCharCode(byte)
      : `%${byte.toString(16).toUpperCase().padStart(2, '0')}`;
  }
  return encoded;
}

/** Returns the error if it carries a gRPC status, and undefined if it is unexpected. */
export function asStatusError(error: unknown): EtcdError | StatusError | undefined {
  if (error instanceof DataLossError) {
    const advice = "Use another member, and run 'binnacle doctor'";
    return new StatusError(
      GrpcStatus.DataLoss,
      `the member's database is damaged: ${error.message}. ${advice}`,
    );
  }
  return error instanceof EtcdError || error instanceof StatusError ? error : undefined;
}
