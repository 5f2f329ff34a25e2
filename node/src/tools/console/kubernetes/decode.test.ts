// Each .pb file is a value that kube-apiserver 1.36 stored in etcd. The .json file is its response
// for that object, without the resourceVersion, which is not stored.
import { readFileSync } from 'node:fs';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { decodeObject } from './decode.ts';

const read = (name: string): Buffer => readFileSync(new URL(`testdata/${name}`, import.meta.url));

test.each(['persistent-volume', 'lease', 'network-policy'])(
  '%s decodes as the API shows it',
  (name) => {
    const { object } = decodeObject(read(`${name}.pb`).subarray(4));
    expect(object).toEqual(JSON.parse(read(`${name}.json`).toString()));
  },
);

test('corrupt data is reported without throwing', async () => {
  const whole = read('lease.pb').subarray(4);
  const damage = fc.tuple(fc.nat(whole.length - 1), fc.nat(255));
  await fc.assert(
    fc.property(fc.array(damage, { minLength: 1, maxLength: 5 }), (changes) => {
      const bytes = Buffer.from(whole);
      for (const [at, byte] of changes) bytes[at] = byte;
      decodeObject(bytes.subarray(0, changes[0]![0]));
      const { object, reason } = decodeObject(bytes);
      return (object === undefined) !== (reason === undefined);
    }),
  );
});
