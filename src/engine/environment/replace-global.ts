/** Replaces globals and their members by path, such as `Math.random`. */

export type Method = (this: unknown, ...args: unknown[]) => unknown;
export type Undo = () => void;

/** Returns undefined if this Node.js lacks the path. */
export const globalAt = (path: string): unknown =>
  path.split('.').reduce<unknown>((owner, name) => Reflect.get(Object(owner), name), globalThis);

/**
 * Replaces the value at `path`, or each result of its getter. Returns a function that undoes this. Does nothing if
 * this Node.js lacks the path, or the program has frozen it.
 */
export function replaceGlobal<Value>(path: string, change: (real: Value) => unknown): Undo {
  const dot = path.lastIndexOf('.');
  const owner = Object(dot < 0 ? globalThis : globalAt(path.slice(0, dot))) as object;
  return replaceMember(owner, path.slice(dot + 1), change);
}

/** Like `replaceGlobal`. The undo keeps a later replacement, such as a spy of the program. */
export function replaceMember<Value>(
  owner: object,
  name: string,
  change: (real: Value) => unknown,
): Undo {
  const own = Reflect.getOwnPropertyDescriptor(owner, name);
  const real = descriptorOf(owner, name);
  if (real === undefined) return () => {};
  const read = Reflect.get(real, 'get') as (() => Value) | undefined;
  function get(this: unknown): unknown {
    return change.call(this, read?.call(this) as Value);
  }
  const changed = read === undefined ? { value: change(real.value as Value) } : { get };
  Reflect.defineProperty(owner, name, { ...real, ...changed });
  return () => {
    const present: unknown = Reflect.getOwnPropertyDescriptor(owner, name)?.value;
    if (typeof present === 'function' && present !== changed.value) return;
    if (own === undefined) Reflect.deleteProperty(owner, name);
    else Reflect.defineProperty(owner, name, own);
  };
}

const descriptorOf = (owner: object | null, name: string): PropertyDescriptor | undefined =>
  owner === null
    ? undefined
    : (Reflect.getOwnPropertyDescriptor(owner, name) ??
      descriptorOf(Reflect.getPrototypeOf(owner), name));

export const undoAll =
  (undos: readonly Undo[]): Undo =>
  () => {
    for (const undo of undos.toReversed()) undo();
  };

/** Lets overlapping users share one change of the process. The first user makes it, and the last one undoes it. */
export function sharedChange(change: () => Undo): () => Undo {
  const users = new Set<Undo>();
  let undo: Undo;
  return () => {
    if (users.size === 0) undo = change();
    const release = (): void => {
      if (users.delete(release) && users.size === 0) undo();
    };
    users.add(release);
    return release;
  };
}

/** Replaces a class by a proxy, also as the `constructor` of its instances. */
export function replaceClass<Class extends object>(
  path: string,
  handler: ProxyHandler<Class>,
): Undo {
  if (globalAt(path) === undefined) return () => {};
  return undoAll([
    replaceGlobal(path, (real: Class) => new Proxy(real, handler)),
    replaceGlobal(`${path}.prototype.constructor`, () => globalAt(path)),
  ]);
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
