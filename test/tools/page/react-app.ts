/** A small application on the hooks, which a test renders both in Node and in Chromium. */

import {
  createElement,
  type FunctionComponent,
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
  /** Replaces the token of `access`. */
  readonly getToken?: () => string;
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
  async (
    user,
    { access: { urls, ...access }, getToken }: Pick<AppProps, 'access' | 'getToken'>,
  ) => {
    const store = await openStore<typeof kv>(urls, {
      ...access,
      user,
      token: getToken ?? access.token,
      optimistic: {
        count: { add: (count, { amount }) => count + amount },
        get: { set: (_, { value }) => value as string },
      },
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

/** An input whose text is the value of a key. */
export function Field({ counter }: AppProps): ReactElement | null {
  const key = counter ?? '';
  const { value } = useQuery('get', { key });
  const set = useUpdate('set');
  const onChange = ({ target }: { target: unknown }): void =>
    void set({ key, value: (target as { value: string }).value });
  return value === undefined ? null : createElement('input', { value: value ?? '', onChange });
}

/** Lists the keys with a prefix, with an argument that differs at each render. */
export function Restless({ counter }: AppProps): ReactElement {
  const { value } = useQuery('scan', { prefix: counter ?? '', after: String(Math.random()) });
  const text = `${counter}: ${value?.length ?? 'no'} keys`;
  seen.renders.push(text);
  return createElement('button', null, text);
}

/** Keeps the previous counter's value until the next counter has a value. */
export function Keeping({ user, counter }: AppProps): ReactElement {
  const args = counter === null ? 'skip' : { key: counter };
  const { value, isPrevious } = useQuery('count', args, { keepPrevious: true });
  const text = `${user}: ${value ?? 'no value'}${isPrevious ? ', previous' : ''}`;
  seen.renders.push(text);
  return createElement('button', null, text);
}

/** Crashes on the value 0, as a page does on an answer of an earlier shape. */
export function Brittle({ counter }: AppProps): ReactElement {
  const { value } = useQuery('count', { key: counter ?? '' });
  if (value === 0) throw new Error('an old answer');
  return createElement('button', null, `value ${value}`);
}

export function appOf(
  props: AppProps,
  content: FunctionComponent<AppProps> = Counter,
): ReactElement {
  const counter = createElement(Suspense, null, createElement(content, props));
  return createElement(StrictMode, null, createElement(StoreProvider, props, counter));
}
