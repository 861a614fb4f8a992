/** An application with an offline store in a folder, which obeys the messages of its parent. */

import { pathToFileURL } from 'node:url';
import { thrownText } from '../../src/base/errors.js';
import type { Store } from '../../src/offline/api.js';

export type TillRequest =
  | {
      readonly kind: 'open';
      readonly url: string;
      readonly storage: string;
      readonly hasRows: boolean;
    }
  | { readonly kind: 'sell'; readonly ids: readonly string[]; readonly padding: string }
  | { readonly kind: 'read' | 'erase' | 'close' };

export interface TillReading {
  /** The `id` of each pending update. */
  readonly pending: readonly string[];
  readonly problems: readonly string[];
  /** The answer of the local query, once it is current. */
  readonly sales: unknown;
}

interface Library {
  openStore(url: string, options: object): Promise<Store>;
  onDevice(service: unknown): unknown;
  readonly service: unknown;
}

const library = (await import(pathToFileURL(process.argv[2] ?? '').href)) as Library;
let store: Store | null = null;
let sales: ReturnType<Store['query']> | null = null;

async function obey(request: TillRequest): Promise<TillReading | null> {
  if (request.kind === 'open') {
    const { url, storage, hasRows } = request;
    const device = hasRows ? library.onDevice(library.service) : undefined;
    store = await library.openStore(url, { storage, user: 'ann', ...(hasRows && { device }) });
    sales = hasRows ? store.query('sales', { shop: 'a' }) : null;
    sales?.subscribe(() => {});
  } else if (request.kind === 'sell') {
    const { ids, padding } = request;
    await Promise.all(ids.map(async (id) => store?.update('sell', { id, padding })));
  } else if (request.kind === 'erase') await store?.erase();
  else if (request.kind === 'close') await store?.close();
  else if (store !== null) {
    const { pending, failed, lost, error } = store.status.get();
    return {
      pending: pending.map(({ args }) => String((args as { id: unknown }).id)),
      problems: [...failed, ...lost, ...(error ? [error.message] : [])].map((each) =>
        JSON.stringify(each).slice(0, 300),
      ),
      sales: sales?.get().value,
    };
  }
  return null;
}

process.on('disconnect', () => process.exit());
process.on('message', (request: TillRequest) => {
  obey(request).then(
    (value) => process.send?.({ value }),
    (error: unknown) => process.send?.({ error: thrownText(error) }),
  );
});
