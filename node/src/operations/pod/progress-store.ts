// Reads and writes the record of how far the cluster has come. It is kept outside the volumes, so
// it survives when older copies of all of them are put back (reverted-data.ts).
import { zstdCompressSync, zstdDecompressSync } from 'node:zlib';
import { formatId, messageOf } from '../../foundation/base/index.ts';
import {
  SECRETS,
  isKubernetesError,
  isSameData,
  progressSecret,
  type DataMark,
  type KubernetesApi,
  type ObjectName,
  type Secret,
} from '../kubernetes/index.ts';
import type { KnownProgress } from '../../store/server/index.ts';
import { Accounts } from '../../foundation/wire/gen/archive.ts';
import { decode, encode } from '../../foundation/wire/index.ts';
import { idFrom, objectFrom } from './membership-json.ts';
import type { Pods } from './pods.ts';
import type { Progress } from './situation.ts';

/** A Secret holds 1 MiB. */
const MAX_ACCOUNTS_BYTES = 1_000_000;

export class ProgressStore {
  private readonly api: KubernetesApi;
  private readonly place: ObjectName;

  constructor(
    api: KubernetesApi,
    { namespace, statefulSet }: Pick<Pods, 'namespace' | 'statefulSet'>,
  ) {
    this.api = api;
    this.place = { namespace, name: progressSecret(statefulSet) };
  }

  /**
   * Undefined if nothing is recorded, or the members' Role predates the Secret.
   * @throws KubernetesError; Error if the record is corrupt
   */
  async read(): Promise<Progress | undefined> {
    const secret = await this.api.find(SECRETS, this.place).catch((error: unknown) => {
      if (isKubernetesError(error) && error.status === 403) return undefined;
      throw error;
    });
    try {
      return secret && parse(secret);
    } catch (error) {
      throw new Error(
        `Secret ${this.place.name} is corrupt (${messageOf(error)}), so it is unknown whether the volume's data is current. If it is, delete the Secret`,
        { cause: error },
      );
    }
  }

  /**
   * What a recovery from this data must get past. A record of an unrelated cluster does not count.
   * @throws as `read`
   */
  async knownAfter(data: DataMark): Promise<KnownProgress | undefined> {
    const progress = await this.read();
    const isRelated =
      progress && (progress.clusterId === data.clusterId || progress.generation > data.generation);
    return isRelated ? progress : undefined;
  }

  /**
   * Never lowers the index that is recorded for the same data.
   * @returns false if the users and roles are too large to be recorded
   * @throws KubernetesError
   */
  async write(progress: Progress): Promise<boolean> {
    const { clusterId, accounts, ...numbers } = progress;
    const text = JSON.stringify({ clusterId: formatId(clusterId), ...numbers });
    const packed = accounts && zstdCompressSync(encode(Accounts, accounts));
    const fits = packed !== undefined && packed.length <= MAX_ACCOUNTS_BYTES;
    const data = {
      progress: Buffer.from(text).toString('base64'),
      ...(fits && { accounts: packed.toString('base64') }),
    };
    await this.api.modify(SECRETS, this.place, (secret) =>
      hasReached(secret, progress) ? undefined : { ...secret, data },
    );
    return fits;
  }
}

function hasReached(secret: Secret, progress: Progress): boolean {
  try {
    const recorded = parse(secret);
    return !!recorded && isSameData(recorded, progress) && recorded.index >= progress.index;
  } catch {
    // The running cluster has everything that a corrupt record could have had.
    return false;
  }
}

function parse({ data = {} }: Secret): Progress | undefined {
  const { progress, accounts } = data;
  if (progress === undefined) return undefined;
  const fields = objectFrom(Buffer.from(progress, 'base64').toString());
  const integer = (key: string): number => {
    const value = fields[key];
    if (typeof value === 'number' && Number.isSafeInteger(value)) return value;
    throw new Error(`${key} is not an integer`);
  };
  const packed = accounts === undefined ? undefined : Buffer.from(accounts, 'base64');
  return {
    clusterId: idFrom(fields['clusterId']),
    generation: integer('generation'),
    index: integer('index'),
    revision: integer('revision'),
    voters: integer('voters'),
    accounts: packed && decode(Accounts, zstdDecompressSync(packed)),
  };
}
