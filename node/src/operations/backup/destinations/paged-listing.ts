// Lists a bucket in name order, from any name on.
import { PAGE_OBJECTS, type Listing, type StoredObject } from './destination.ts';

/** One request for a listing. `token` is undefined on the last page. */
export type ListPage = (request: {
  readonly after: string;
  readonly limit: number;
  readonly token: string | undefined;
}) => Promise<{ objects: StoredObject[]; token: string | undefined }>;

/** @param canSeek false if the server rejects StartAfter; everything is then listed once */
export function pagedListing(listPage: ListPage, canSeek = true): Listing {
  /** The whole listing. It is set if one page holds everything, or if the server does not sort. */
  let all: readonly StoredObject[] | undefined;
  return async (after, limit) => {
    if (!canSeek) all ??= await pagedListing(listPage)('', Infinity);
    if (all !== undefined) return all.filter(({ name }) => name > after).slice(0, limit);
    const objects: StoredObject[] = [];
    let isSorted = true;
    let token: string | undefined;
    do {
      // Small pages would take too long to cross names that are of no use.
      const size =
        token !== undefined && objects.length === 0 ? PAGE_OBJECTS : Math.min(limit, PAGE_OBJECTS);
      const page = await listPage({ after, limit: size, token });
      // A server may ignore StartAfter.
      for (const object of page.objects.filter(({ name }) => name > after)) {
        isSorted &&= object.name > (objects.at(-1)?.name ?? '');
        objects.push(object);
      }
      token = page.token;
    } while (token !== undefined && (objects.length < limit || !isSorted));
    if (!isSorted) objects.sort((a, b) => (a.name < b.name ? -1 : 1));
    if (after === '' && token === undefined) all = objects;
    return objects.slice(0, limit);
  };
}
