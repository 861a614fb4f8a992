/** A small application on the hooks, which a test renders both in Node and in Chromium. */

import {
  createElement,
  type ReactElement,
  StrictMode,
  Suspense,
  useEffect,
  useLayoutEffect,
} from 'react';
import { openStore, type StoreOf } from '../../../src/offline-browser.js';
import { createHooks } from '../../../src/react.js';
import type { kv } from '../../../src/services/kv/kv.js';
import type { Access } from './tab-rig.js';

export interface AppProps {
  readonly user: string | null;
  readonly access: Access;
  /** The counter to show. Null skips the query. */
  readonly counter: string | null;
  /** Adds 1 in a layout effect, and 10 in the cleanup of a passive effect. */
  readonly addsInEffects?: boolean;
}

export const seen = {
  stores: [] as StoreOf<typeof kv>[],
  /** The text of each render. */
  renders: [] as string[],
  /** The distinct results of `useUpdate`. */
  adders: new Set<(args: { key: string; amount: number }) => Promise<string>>(),
  /** While this promise is set, the counter suspends. */
  suspense: null as Promise<void> | null,
};

export const { StoreProvider, useQuery, useUpdate, useStatus } = createHooks(
  async (user, { access: { urls, ...access } }: Pick<AppProps, 'access'>) => {
    const store = await openStore<typeof kv>(urls, {
      ...access,
      user,
      optimistic: { count: { add: (count, { amount }) => count + amount } },
    });
    seen.stores.push(store);
    return store;
  },
);

function Counter({ user, counter, addsInEffects = false }: AppProps): ReactElement {
  // oxlint-disable-next-line typescript/only-throw-error -- React 18 suspends only by a thrown promise.
  if (seen.suspense !== null) throw seen.suspense;
  const query = useQuery('count', counter === null ? 'skip' : { key: counter });
  const add = useUpdate('add');
  const { connection, pending, error } = useStatus();
  const increase = (amount: number): void => void add({ key: counter ?? '', amount });
  useEffect(() => void seen.adders.add(add), [add]);
  useLayoutEffect(() => (addsInEffects ? increase(1) : undefined), []);
  useEffect(() => () => (addsInEffects ? increase(10) : undefined), []);
  const problem = (error ?? query.error)?.message;
  const text = `${user}: ${query.value ?? 'no value'}, ${connection}, ${pending.length} pending${problem ? `, ${problem}` : ''}`;
  seen.renders.push(text);
  return createElement('button', { onClick: () => increase(1) }, text);
}

export function appOf(props: AppProps): ReactElement {
  const counter = createElement(Suspense, null, createElement(Counter, props));
  return createElement(StrictMode, null, createElement(StoreProvider, props, counter));
}
