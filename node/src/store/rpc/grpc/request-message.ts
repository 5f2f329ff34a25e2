// Checks a request message's compression against its call's grpc-encoding, and decodes it.
import { GrpcStatus, StatusError } from '../../../foundation/base/errors.ts';
import { type Codec, decode } from '../../../foundation/wire/codec.ts';
import { DecodeError } from '../../../foundation/wire/reader.ts';

const GZIP = 'gzip';
/** The values of grpc-encoding with which no message may be compressed. */
const UNCOMPRESSED = new Set([undefined, '', 'identity']);

export function canDecompress(encoding: string | undefined): boolean {
  return encoding === GZIP || UNCOMPRESSED.has(encoding);
}

/** For a message whose first byte, the compressed flag, is not 0. */
export function compressionProblem(
  flag: number,
  encoding: string | undefined,
): StatusError | undefined {
  if (flag === 1 && encoding === GZIP) return undefined;
  return new StatusError(
    GrpcStatus.Internal,
    `the message has the compressed flag ${flag}; use 0, or 1 with the header grpc-encoding: ${GZIP}`,
  );
}

/** @throws StatusError Internal if the bytes cannot be decoded */
export function decodeRequest(codec: Codec<unknown>, bytes: Uint8Array): unknown {
  try {
    return decode(codec, bytes);
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    const text = `the request is not a valid protobuf message for this method: ${error.message}`;
    throw new StatusError(GrpcStatus.Internal, text);
  }
}
