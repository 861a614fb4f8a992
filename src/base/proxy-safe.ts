/** Lets an application keep a client or store in reactive state, which wraps objects in a Proxy. */

/** Binds the methods and getters of an instance, because a Proxy as `this` lacks the private fields. */
export function makeProxySafe(instance: object): void {
  const prototype = Object.getPrototypeOf(instance) as object;
  for (const key of Reflect.ownKeys(prototype)) {
    if (key === 'constructor') continue;
    const member = Object.getOwnPropertyDescriptor(prototype, key) as PropertyDescriptor;
    const bound =
      member.get === undefined
        ? { value: (member.value as () => unknown).bind(instance) }
        : { get: member.get.bind(instance) };
    Object.defineProperty(instance, key, { ...member, ...bound });
  }
}
