/** The parts of IndexedDB that the store uses. TypeScript's own declarations would add a page's globals to all code. */

export interface IdbEvent {
  readonly target: { readonly error?: Error | null };
  preventDefault(): void;
}

interface Events {
  addEventListener(type: string, listener: (event: IdbEvent) => void): void;
}

export interface IdbRequest<Result> extends Events {
  readonly result: Result;
  readonly error: Error | null;
}

export interface IdbDatabase extends Events {
  readonly objectStoreNames: ArrayLike<string>;
  createObjectStore(name: string, options?: { autoIncrement: boolean }): unknown;
  transaction(name: string, mode: string, options: { durability: 'strict' }): IdbTransaction;
  close(): void;
}

export interface IdbTransaction extends Events {
  readonly error: Error | null;
  objectStore(name: string): IdbObjectStore;
  commit(): void;
  abort(): void;
}

export interface IdbObjectStore {
  add(text: string): unknown;
  put(value: string | Blob, key: number | string): unknown;
  delete(keys: object | number): unknown;
  clear(): unknown;
  count(key: number): IdbRequest<number>;
  getAll<Value = string>(range: object): IdbRequest<NoInfer<Value>[]>;
  getAllKeys<Key>(range: object): IdbRequest<Key[]>;
}

export interface IdbKeyRanges {
  bound(lower: string, upper: string): object;
  lowerBound(key: number, isOpen: boolean): object;
  upperBound(key: number | string, isOpen: boolean): object;
}
