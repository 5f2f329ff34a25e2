/** Drives the npm package etcd3. test/clients/drivers.ts describes the input and the output. */
import { setTimeout as sleep } from 'node:timers/promises';
import { Etcd3 } from 'etcd3';

const { PLACES, SIGNAL_KEY, TIMEOUT_SECONDS, INTERVAL_SECONDS, TTL_SECONDS } = process.env;
const report = (...words) => console.log(words.join(' ').replaceAll('\n', ' '));

async function repeat(place, action, call) {
  for (; ; await sleep(1000 * INTERVAL_SECONDS)) {
    const beganMs = Date.now();
    const timeout = sleep(1000 * TIMEOUT_SECONDS).then(() => Promise.reject(new Error('timeout')));
    await Promise.race([call(), timeout]).then(
      () => report(place, action, 'ok'),
      (error) => report(place, action, 'failed', Date.now() - beganMs, error),
    );
  }
}

async function drive(place, urls) {
  const grpcOptions = { 'grpc.use_local_subchannel_pool': 1 };
  const client = new Etcd3({ hosts: urls.split(','), grpcOptions });
  const lease = client.lease(Number(TTL_SECONDS));
  lease.on('lost', (error) => report(place, 'lease lost', error));
  const id = await lease.grant();
  const watcher = await client.watch().key(SIGNAL_KEY).create();
  watcher.on('put', ({ value }) => report(place, 'watch ok', value));
  watcher.on('error', (error) => report(place, 'watch lost', error));
  void repeat(place, 'write', () => client.put(`npm/${place}`).value('value').lease(id).exec());
  void repeat(place, 'lease', () => lease.keepaliveOnce());
}

// The library leaves some failures of its background reconnections unhandled.
process.on('unhandledRejection', (error) => console.error(error));
await Promise.all(PLACES.split(' ').map((place) => drive(...place.split('='))));
