/** Gives code that runs once, such as the opening of a store, the props of a component's latest render. */

export class LatestProps<Props extends object> {
  /** Returns the latest value of each prop. A function that was read earlier calls the latest function of its name. */
  readonly view: Props;
  #latest: Props;

  constructor(first: Props) {
    this.#latest = first;
    // React may freeze props, and a proxy must not report other values than its frozen target has.
    this.view = new Proxy({ ...first }, { get: (_, name) => this.#read(name) });
  }

  set(latest: Props): void {
    this.#latest = latest;
  }

  #read(name: string | symbol): unknown {
    const value: unknown = Reflect.get(this.#latest, name);
    if (typeof value !== 'function') return value;
    // A proxy keeps the function's `length`, by which a client decides whether to pass `forceRefresh`.
    return new Proxy(value, {
      apply: (_, self, args): unknown => {
        const latest: unknown = Reflect.get(this.#latest, name);
        return Reflect.apply(typeof latest === 'function' ? latest : value, self, args);
      },
    });
  }
}
