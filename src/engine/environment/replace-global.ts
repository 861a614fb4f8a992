/** Replaces globals and their members by path, such as `Math.random`. */

export type Method = (this: unknown, ...args: unknown[]) => unknown;

/** Returns undefined if this Node.js lacks the path. */
export const globalAt = (path: string): unknown =>
  path.split('.').reduce<unknown>((owner, name) => Reflect.get(Object(owner), name), globalThis);

/**
 * Replaces the value at `path`, or each result of its getter. Returns a function that undoes this. Does nothing if
 * this Node.js lacks the path, or the program has frozen it.
 */
export function replaceGlobal<Value>(path: string, change: (real: Value) => unknown): () => void {
  const dot = path.lastIndexOf('.');
  const owner = Object(dot < 0 ? globalThis : globalAt(path.slice(0, dot))) as object;
  const name = path.slice(dot + 1);
  const own = Reflect.getOwnPropertyDescriptor(owner, name);
  const real = own ?? Reflect.getOwnPropertyDescriptor(Object(Reflect.getPrototypeOf(owner)), name);
  if (real === undefined) return () => {};
  const read = Reflect.get(real, 'get') as (() => Value) | undefined;
  function get(this: unknown): unknown {
    return change.call(this, read?.call(this) as Value);
  }
  const changed = read === undefined ? { value: change(real.value as Value) } : { get };
  Reflect.defineProperty(owner, name, { ...real, ...changed });
  return () =>
    void (own === undefined
      ? Reflect.deleteProperty(owner, name)
      : Reflect.defineProperty(owner, name, own));
}

/** Returns a constructor that stands in for `real`, also as the `constructor` of its instances. */
export function standIn<Class extends { readonly prototype: object }>(
  real: Class,
  handler: ProxyHandler<Class>,
): Class {
  const value = new Proxy(real, handler);
  Reflect.defineProperty(real.prototype, 'constructor', { value });
  return value;
}

/**
 * Returns a function that passes each call of `real` to `around`, which may proceed with it. A proxy keeps the
 * properties of `real`, which `util.promisify` and the spies of test runners need.
 */
export const intercepted = (
  real: Method,
  around: (proceed: () => unknown, args: readonly unknown[]) => unknown,
): Method =>
  new Proxy(real, {
    apply: (_, self, args: unknown[]) => around(() => Reflect.apply(real, self, args), args),
  });
