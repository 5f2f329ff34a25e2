// `binnacle backup open` and `download`: one state of a store, for other tools.
import { createReadStream } from 'node:fs';
import { withTemporaryMember, type TemporaryMember } from '../../../operations/backup/index.ts';
import { shellWord } from '../../../foundation/base/index.ts';
import { withSnapshotOf } from '../../../operations/recovery/index.ts';
import { UsageError } from '../../terminal/errors.ts';
import type { Flags } from '../../terminal/flags.ts';
import { TITLE } from '../../terminal/point-flags.ts';
import { note, withProgress } from '../../terminal/progress.ts';
import { aborted, interruption } from '../ctl/interruption.ts';
import { writeOutput } from './output-file.ts';
import { openSource } from './source.ts';

export interface OpenedCopy extends TemporaryMember {
  /** With the revision. */
  readonly title: string;
  /**
   * Resolves when the user stops the command.
   * @throws Error if the member exits before that
   */
  untilStopped(): Promise<void>;
}

/** Serves a source read-only while `work` runs. */
export async function withOpenedCopy(
  given: string,
  flags: Flags,
  work: (copy: OpenedCopy) => Promise<void>,
): Promise<void> {
  using source = await openSource(given, flags);
  const title = flags.text(TITLE.name) || source.title;
  note(`opening ${title}`);
  const { inPlace, writeTo } = source;
  let verified: Promise<void> | undefined;
  const verify = () => (verified ??= inPlace?.verify());
  const serve = async (member: TemporaryMember): Promise<void> => {
    await verify();
    const { header } = await member.client.maintenance.status(member.endpoint);
    // Handle signals before printing, because a script may stop the command after the first line.
    const stopped = aborted(interruption());
    await work({
      ...member,
      title: `${title}, revision ${header.revision}`,
      untilStopped: () => Promise.race([stopped, member.failure]),
    });
  };
  const options = { isReadOnly: true, onStarting: () => void verify()?.catch(() => {}) };
  // A wrong checksum explains a member that cannot start.
  await withTemporaryMember(inPlace?.createView ?? writeTo, serve, options).finally(verify);
}

export function runOpen(given: string, flags: Flags): Promise<void> {
  return withOpenedCopy(given, flags, async (copy) => {
    const { endpoint, tls } = copy;
    const variables = {
      ENDPOINTS: endpoint,
      CACERT: tls.certFile,
      CERT: tls.certFile,
      KEY: tls.keyFile,
    };
    const words = Object.entries(variables).map(
      ([name, text]) => `ETCDCTL_${name}=${shellWord(text)}`,
    );
    note(
      `Serving ${copy.title} read-only. Press Ctrl-C to stop. To connect, run in another shell:`,
    );
    process.stdout.write(`export ${words.join(' ')}\n`);
    await copy.untilStopped();
  });
}

/** Starts the line that names what was written. The kubectl plugin reads it. */
const WROTE = 'wrote ';

export async function runDownload(given: string, flags: Flags): Promise<void> {
  const output = flags.text('output');
  if (output === '' || (output === '-' && process.stdout.isTTY))
    throw new UsageError('name the snapshot file with --output, or use --output - in a pipe');
  using source = await openSource(given, flags);
  await withSnapshotOf(source, ({ file, bytes }) =>
    writeOutput(
      withProgress(createReadStream(file), { title: 'writing', totalBytes: bytes }),
      output,
    ),
  );
  note(WROTE + source.title);
}
