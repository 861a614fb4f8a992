/** The bookmark manager's page, once with hearsay and once with PouchDB. */

import type { onDevice } from '../../../src/device-browser.js';
import type { openStore } from '../../../src/offline-browser.js';
import type { QueryState, Readable, Store } from '../../../src/offline/api.js';
import { type Bookmark, type Library, LISTED, serviceOf } from './bookmarks.js';

export type Listed = readonly { readonly id: string; readonly isStarred: unknown }[];

export interface BookmarksTab {
  /** Resolves with the first list. `url` is null without a network. */
  open(url: string | null, user: string): Promise<Listed>;
  /** Resolves once the device has all rows. */
  download(): Promise<void>;
  /** Opens the page's other queries, and returns the number of rows. */
  count(): Promise<number>;
  /** Toggles a star. Resolves once the list shows the edit, and the device has saved it. */
  click(position: number): Promise<void>;
}

const NOWHERE = 'ws://127.0.0.1:1';

/** The subscription stays, as a page's does. */
const when = <Value>(
  readable: Readable<Value>,
  isTrue: (value: Value) => boolean,
): Promise<Value> =>
  new Promise((resolve) => void readable.subscribe((value) => isTrue(value) && resolve(value)));

const hasValue = ({ value }: QueryState): boolean => value !== undefined;

export function hearsayTab(
  library: Library & { onDevice: typeof onDevice; openStore: typeof openStore },
): BookmarksTab {
  let store: Store;
  let list: Readable<QueryState>;
  const shown = (): Listed => list.get().value as Listed;
  return {
    async open(url, user) {
      const device = library.onDevice(serviceOf(library));
      store = await library.openStore([url ?? NOWHERE], { storage: 'bookmarks', user, device });
      list = store.query('newest', { owner: user });
      return (await when(list, hasValue)).value as Listed;
    },
    download: async () => void (await when(list, (state) => state.progress === null)),
    async count() {
      const { value } = await when(store.query('folders', { owner: store.user }), hasValue);
      return (value as { n: number }[]).reduce((sum, { n }) => sum + n, 0);
    },
    async click(position) {
      const { id, isStarred } = shown()[position] as Listed[number];
      await store.update('star', { owner: store.user, id, isStarred: !isStarred });
      if (shown()[position]?.isStarred === isStarred) throw new Error('the list lacks the edit');
    },
  };
}

type Document = Omit<Bookmark, 'id'> & { readonly _id: string };

/** The part of PouchDB that is used here. */
interface Pouch {
  allDocs(options: object): Promise<{ rows: { doc: Document }[] }>;
  put(document: Document): Promise<unknown>;
  info(): Promise<{ doc_count: number }>;
  replicate: { from(url: string, options: object): Promise<unknown> };
}

/** The default of 100 documents would slow the download. */
const BATCH = { batch_size: 1000 };

export function pouchTab(PouchDB: new (name: string) => Pouch): BookmarksTab {
  let db: Pouch;
  let list: Document[] = [];
  const refresh = async (): Promise<Listed> => {
    const { rows } = await db.allDocs({ descending: true, limit: LISTED, include_docs: true });
    list = rows.map(({ doc }) => doc);
    return list.map(({ _id: id, isStarred }) => ({ id, isStarred }));
  };
  return {
    async open(url, user) {
      db = new PouchDB(user);
      if (url !== null) await db.replicate.from(`${url}/${user}`, BATCH);
      return refresh();
    },
    download: async () => {},
    count: async () => (await db.info()).doc_count,
    async click(position) {
      const document = list[position] as Document;
      await db.put({ ...document, isStarred: !document.isStarred });
      await refresh();
    },
  };
}
