// Inspects and edits the bytes of a valid database file.
import { latin1FromBytes } from '../../../../foundation/base/index.ts';
import { CHECKSUM_BYTES, NO_CHECKSUM } from '../checksum.ts';
import { BUCKET_HEADER_BYTES, readU32, readU64 } from '../format.ts';
import { decodeMeta, encodeMeta, type Meta } from '../meta.ts';
import { Page } from '../page.ts';

export interface UsedPage {
  /** Its bytes are a view of the file. */
  readonly page: Page;
  /** Undefined for the root tree. */
  readonly bucket: string | undefined;
}

function metasOf(file: Uint8Array): [Meta, Meta] {
  const first = decodeMeta(file);
  const second = typeof first === 'string' ? first : decodeMeta(file.subarray(first.pageBytes));
  if (typeof first === 'string' || typeof second === 'string') throw new Error(String(second));
  return [first, second];
}

/** The branches and leaves of the latest commit, parents first. */
export function usedPages(file: Uint8Array): UsedPage[] {
  const [first, second] = metasOf(file);
  const { root, pageBytes } = first.txid > second.txid ? first : second;
  const found: UsedPage[] = [];
  const visit = (id: number, bucket: string | undefined): void => {
    const start = id * pageBytes;
    const end = start + (readU32(file, start + 12) + 1) * pageBytes;
    const page = new Page(id, file.subarray(start, end));
    found.push({ page, bucket });
    for (let i = 0; i < page.count; i++) {
      if (!page.isLeaf) visit(page.childId(i), bucket);
      else if (bucket === undefined && readU64(page.value(i), 0) !== 0)
        visit(readU64(page.value(i), 0), latin1FromBytes(page.key(i)));
    }
  };
  visit(root.id, undefined);
  return found;
}

/** The same file as etcd or an older Binnacle would have written it. */
export function withoutChecksums(original: Uint8Array): Uint8Array {
  const file = Uint8Array.from(original);
  for (const { page, bucket } of usedPages(file)) {
    const last = page.count - 1;
    if (!page.isLeaf) page.bytes.fill(0, page.keyStart(last) + page.keyBytes(last));
    for (let i = 0; page.isLeaf && bucket === undefined && i < page.count; i++) {
      const header = page.value(i);
      if (header.length === BUCKET_HEADER_BYTES + CHECKSUM_BYTES) header.fill(0, -CHECKSUM_BYTES);
    }
  }
  for (const [id, meta] of metasOf(file).entries()) {
    const root = { id: meta.root.id, checksum: NO_CHECKSUM };
    file.set(encodeMeta({ ...meta, root }, id), id * meta.pageBytes);
  }
  return file;
}
