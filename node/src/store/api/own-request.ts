// The bytes of a decoded request are views of the network buffer that it arrived in. A call that
// stays open would keep that whole buffer alive, and nobody is charged for it.
import { copyBytes } from '../../foundation/base/index.ts';
import { decode, type Codec, type Method } from '../../foundation/wire/index.ts';

/** Returns the method with a codec that decodes each request from a copy. */
export function withOwnRequest<M extends Method<unknown, unknown>>(method: M): M {
  const codec = method.request;
  const request: Codec<unknown> = {
    ...codec,
    read(reader, end) {
      const bytes = copyBytes(reader.bytes, reader.position, end);
      reader.position = end;
      return decode(codec, bytes);
    },
  };
  return { ...method, request };
}
