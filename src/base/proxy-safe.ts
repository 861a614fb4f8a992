/** Lets an application keep a client or store in reactive state, which wraps objects in a Proxy. */

/** Binds the methods and getters of an instance, because a Proxy as `this` lacks the private fields. */
export function makeProxySafe(instance: object): void {
  const prototype = Object.getPrototypeOf(instance) as object;
  for (const key of Reflect.ownKeys(prototype)) {
    if (key === 'constructor') continue;
    const member = Object.getOwnPropertyDescriptor(prototype, key) as PropertyDescriptor;
    // Each use reads the prototype again, because an application's tests may mock a member there.
    const current = (): unknown => Reflect.get(prototype, key, instance);
    const bound =
      member.get === undefined
        ? {
            value: (...args: unknown[]): unknown =>
              Reflect.apply(current() as () => unknown, instance, args),
          }
        : { get: current };
    Object.defineProperty(instance, key, { ...member, ...bound });
  }
}
