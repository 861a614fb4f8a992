/** The part of the WebAssembly API that is used here. Node's type declarations lack it. */

export type Imports = Record<string, Record<string, unknown>>;

export interface Instance {
  readonly exports: Readonly<Record<string, unknown>>;
}

export interface Memory {
  readonly buffer: ArrayBuffer;
}

export interface Table {
  get(index: number): unknown;
  set(index: number, value: unknown): void;
}

export const wasm = Reflect.get(globalThis, 'WebAssembly') as {
  compile(bytes: Uint8Array): Promise<object>;
  readonly Module: new (bytes: Uint8Array) => object;
  readonly Instance: new (module: object, imports: Imports) => Instance;
};
