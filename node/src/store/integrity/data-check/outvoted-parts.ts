// The parts in which a majority has contradicted this member. They are kept in a file, so that the
// member does not serve after a restart either.
import { join } from 'node:path';
import { messageOf, utf8FromText } from '../../../foundation/base/index.ts';
import { dataPaths, type DataPaths } from '../../server-flags/index.ts';
import type { CheckedMember } from '../deps.ts';
import { readSmallFile, writeSmallFile } from '../history/small-file.ts';
import { fieldsIn, partIn, partText, type Part } from './parts.ts';

export const outvotedPath = ({ memberDir }: DataPaths): string => join(memberDir, 'outvoted');

export class OutvotedParts {
  private readonly member: Pick<CheckedMember, 'config' | 'world' | 'logger'>;
  private readonly parts = new Map<string, Part>();
  private saved = Promise.resolve();

  constructor(member: Pick<CheckedMember, 'config' | 'world' | 'logger'>) {
    this.member = member;
  }

  get isEmpty(): boolean {
    return this.parts.size === 0;
  }

  has(part: Part): boolean {
    return this.parts.has(partText(part));
  }

  /** @returns the parts that an earlier process has recorded */
  async load(): Promise<Part[]> {
    const { world, config } = this.member;
    const bytes = await readSmallFile(world.disk, outvotedPath(dataPaths(config)));
    for (const stored of Object.values(bytes ? fieldsIn(bytes) : {})) {
      const part = partIn({ ...(stored as object) }); // partIn checks each field
      if (part !== undefined) this.parts.set(partText(part), part);
    }
    return [...this.parts.values()];
  }

  add(part: Part): Promise<void> {
    this.parts.set(partText(part), part);
    return this.save();
  }

  delete(part: Part): Promise<void> {
    return this.parts.delete(partText(part)) ? this.save() : Promise.resolve();
  }

  /** A failure is only logged: after a restart, the check finds the difference again. */
  private save(): Promise<void> {
    const { world, config, logger } = this.member;
    const path = outvotedPath(dataPaths(config));
    const write = async (): Promise<void> => {
      const text = JSON.stringify(Object.fromEntries(this.parts));
      if (!this.isEmpty) await writeSmallFile(world.disk, path, utf8FromText(text));
      else if (await world.disk.exists(path)) await world.disk.remove(path);
    };
    this.saved = this.saved.then(write).catch((error: unknown) => {
      logger.warn('failed to record the result of the data check', { error: messageOf(error) });
    });
    return this.saved;
  }
}
