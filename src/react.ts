/**
 * `hearsay/react`: hooks over an offline store. The application opens the store, so this module loads no storage.
 *
 * @module
 */

'use client';

import {
  createContext,
  createElement,
  type ReactElement,
  type ReactNode,
  useCallback,
  useContext,
  useEffect,
  useInsertionEffect,
  useMemo,
  useReducer,
  useSyncExternalStore,
} from 'react';
import { HearsayError } from './base/errors.js';
import type {
  Operations,
  QueryState,
  QueueOptions,
  Readable,
  ScopeName,
  Store,
  StoreStatus,
  UpdateId,
  WithScopes,
} from './offline/api.js';
import { ArgumentDamper, isAnswered } from './offline/argument-damper.js';
import { LatestProps } from './offline/latest-props.js';
import { openChecked, StoreHolder } from './offline/store-holder.js';
import type { FileReference, ScopeKey } from './base/file-reference.js';
import type { FileState } from './files/api.js';
import { watchFile } from './files/of-store.js';

export interface ProviderProps {
  /** The store's user. Without a user, the provider opens no store. */
  readonly user: string | null | undefined;
  readonly children?: ReactNode;
}

export interface Status<Known extends Operations = Operations>
  extends Omit<StoreStatus<Known>, 'connection' | 'error'> {
  /** `opening` on a server too. `closed` without a user, after `erase`, and if the store could not be opened. */
  readonly connection: StoreStatus['connection'] | 'opening';
  /** Why the store could not be opened, why the latest update was not stored, or else the store's own error. */
  readonly error: HearsayError | null;
}

export interface QueryOptions {
  /** After a change of the arguments, keeps the previous value until the new query has a value or an error. @default false */
  readonly keepPrevious?: boolean;
}

// The compiler can write out these unexported aliases in the declarations of an application that exports its hooks.
type Skippable<Args> =
  Record<string, never> extends Args
    ? [args?: Args | 'skip', options?: QueryOptions]
    : [args: Args | 'skip', options?: QueryOptions];
type Queueable<Args> =
  Record<string, never> extends Args
    ? [args?: Args, options?: QueueOptions]
    : [args: Args, options?: QueueOptions];

export interface Hooks<Known extends Operations, Props = unknown> {
  /** Keeps the store of `user` open for its children. */
  readonly StoreProvider: (props: ProviderProps & Props) => ReactElement;

  /** Watches a query. The state has no value while the store opens, or if the arguments are `'skip'`. */
  readonly useQuery: <Name extends keyof Known['queries'] & string>(
    operation: Name,
    ...given: Skippable<Known['queries'][Name]['args']>
  ) => QueryState<Known['queries'][Name]['value']>;

  /**
   * Returns a function that queues an update like `store.update`, and keeps its identity until the user changes.
   * A rejection also shows in `useStatus().error`, so an event handler may ignore the promise.
   */
  readonly useUpdate: <Name extends keyof Known['updates'] & string>(
    operation: Name,
  ) => (
    ...given: Queueable<Known['updates'][Name]['args']>
  ) => Promise<UpdateId<Known['updates'][Name]['result']>>;

  readonly useStatus: () => Status<Known>;

  /** Returns the store, for `outcome`, `withdraw`, `retry`, `dismiss` and `erase`. Null until the store is open. */
  readonly useStore: () => Store<Known> | null;
}

/** Apart from `Hooks`, which programs may implement themselves. */
export interface FileHooks<Names extends string = string> {
  /** Loads a file that a row of this scope names. The store needs the option `files`. */
  readonly useFile: <Given extends string = string>(
    file: FileReference | null | undefined,
    scope: ScopeName<Names, Given>,
    key: ScopeKey,
  ) => FileState;
}

type Args = Readonly<Record<string, unknown>>;

const constant = <Value>(value: Value): Readable<Value> => ({
  get: () => value,
  subscribe: () => () => {},
});

const NO_ANSWER = constant<QueryState>({
  value: undefined,
  guarantee: null,
  isOptimistic: false,
  answeredAtMs: null,
  error: null,
});

const NO_STATUS = constant<StoreStatus>({
  connection: 'closed',
  isLoading: false,
  offlineReason: null,
  pending: [],
  waiting: [],
  lost: [],
  failed: [],
  error: null,
});

const withoutBytes = (state: FileState['state']): Readable<FileState> =>
  constant({ state, blob: undefined, url: undefined, progress: null, error: null });

const nothing = (): null => null;

/**
 * Returns a provider and hooks with the types of the store that `open` returns. Call it once, outside components.
 * The provider calls `open` for each new user, and never on a server. A function among the props calls the latest
 * function of that name, so a token function stays current.
 */
export function createHooks<
  Known extends Operations,
  Props = unknown,
  Names extends string = string,
>(
  open: (user: string, props: Props) => Promise<Store<Known> & WithScopes<Names>>,
): Hooks<Known, Props> & FileHooks<Names> {
  if (typeof open !== 'function') {
    const message = 'createHooks takes a function, as in createHooks((user) => openStore(…))';
    throw new HearsayError('INVALID', message);
  }
  const Context = createContext<StoreHolder | null>(null);

  function StoreProvider(props: ProviderProps & Props): ReactElement {
    const { user = null, children } = props;
    // A new user gets a new holder in the same render, so no frame shows the former user's data.
    const [holder, latest] = useMemo(() => {
      const own = new LatestProps(props);
      const opener = user === null ? null : () => openChecked(user, () => open(user, own.view));
      return [new StoreHolder(opener), own] as const;
    }, [user]);
    useInsertionEffect(() => latest.set(props));
    useStoreOf(holder);
    return createElement(Context.Provider, { value: holder }, children);
  }

  function useHolder(): StoreHolder {
    const holder = useContext(Context);
    if (holder !== null) return holder;
    const message =
      'a hook has no store: render its component inside the StoreProvider of the same createHooks call';
    throw new HearsayError('INVALID', message);
  }

  const useStore = (): Store | null => useStoreOf(useHolder());

  function useQuery(
    operation: string,
    given: Args | 'skip' = {},
    options?: QueryOptions,
  ): QueryState {
    const store = useStore();
    const [, renderAgain] = useReducer((renders: number) => renders + 1, 0);
    const damper = useMemo(
      () => new ArgumentDamper<typeof given>(operation, renderAgain),
      [store, operation, given === 'skip'],
    );
    const { hasUnshownAnswer } = damper;
    const args = damper.argumentsFor(given);
    const [key, latest] = queryOf(store, operation, args);
    const query = useMemo(() => latest, [store, key]);
    const state = useStateOf(query);
    const standIn = isAnswered(state) ? null : damper.standInFor(args);
    const previous = options?.keepPrevious && !isAnswered(state) ? damper.previous : null;
    const other = useStateOf(standIn ?? previous ?? NO_ANSWER);
    useEffect(() => damper.onCommit({ args, query, state }, hasUnshownAnswer));
    useEffect(() => () => damper.stop(), [damper]);
    const kept = useMemo(
      () => (other.value === undefined ? state : asPrevious(other, state)),
      [other, state],
    );
    return standIn === null ? kept : other;
  }

  function useUpdate(
    operation: string,
  ): (args?: Args, options?: QueueOptions) => Promise<UpdateId> {
    const holder = useHolder();
    useStoreOf(holder);
    return useCallback(
      (args, options) => holder.update(operation, args, options),
      [holder, operation],
    );
  }

  function useFile(
    file: FileReference | null | undefined,
    scope: string,
    key: ScopeKey,
  ): FileState {
    const store = useStore();
    const { subscribe, get } = useMemo(
      () =>
        file && store
          ? watchFile(store, file, scope, key)
          : withoutBytes(file ? 'loading' : 'none'),
      [store, JSON.stringify([file?.hash, file?.type, scope, key])],
    );
    return useSyncExternalStore(subscribe, get, get);
  }

  function useStatus(): Status {
    const holder = useHolder();
    const store = useStoreOf(holder);
    const { subscribe, get } = store?.status ?? NO_STATUS;
    const status = useSyncExternalStore(subscribe, get, NO_STATUS.get);
    const error = useSyncExternalStore(holder.subscribe, () => holder.error, nothing);
    const isOpening = holder.hasUser && store === null && error === null;
    return useMemo(
      () => ({
        ...status,
        connection: isOpening ? 'opening' : status.connection,
        error: error ?? status.error,
      }),
      [status, isOpening, error],
    );
  }

  const hooks: unknown = { StoreProvider, useQuery, useUpdate, useFile, useStatus, useStore };
  return hooks as Hooks<Known, Props> & FileHooks<Names>;
}

/** Returns null during hydration, as on the server, even if the store is already open. */
const useStoreOf = (holder: StoreHolder): Store | null =>
  useSyncExternalStore(holder.subscribe, () => holder.store, nothing);

/** A page still learns why the new value takes time. */
const asPrevious = (
  previous: QueryState,
  { progress = null, isMissing = false }: QueryState,
): QueryState => ({
  ...previous,
  progress,
  isMissing,
  isPrevious: true,
});

const useStateOf = ({ subscribe, get }: Readable<QueryState>): QueryState =>
  useSyncExternalStore(subscribe, get, NO_ANSWER.get);

/** Returns a live query with a key that is equal for equal arguments. A user's input may be invalid, so it never throws. */
function queryOf(
  store: Store | null,
  operation: string,
  args: Args | 'skip',
): [key: string, query: Readable<QueryState>] {
  if (store === null || args === 'skip') return ['', NO_ANSWER];
  try {
    const query = store.query(operation, args);
    return [JSON.stringify([operation, args]), query];
  } catch (error) {
    if (!(error instanceof HearsayError)) throw error;
    return [error.message, constant({ ...NO_ANSWER.get(), error })];
  }
}
