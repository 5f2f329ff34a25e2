// A member that cannot start says how to keep its data before it suggests discarding it.
import { expect, test } from 'vitest';
import { started, write } from './roles.ts';

test.each(['missing', 'zeroed', 'corrupt'])('the only member with a %s log', async (damage) => {
  const subject = await started({ members: 1 });
  await write(subject, 10, 2_000);
  await subject.result(subject.member.commitBackend());
  subject.powerOff();
  const log = `/${subject.stored.paths.find((path) => path.endsWith('.wal'))}`;
  if (damage === 'missing') await subject.result(subject.disk.mount().disk.remove(log));
  else if (damage === 'zeroed') subject.disk.overwrite(log, 0, new Uint8Array(16_384));
  else subject.disk.overwrite(log, 5_000, Uint8Array.of(7, 7, 7));
  await expect(subject.open()).rejects.toThrow(/util salvage.*have a quorum.*empty data directory/);
});
