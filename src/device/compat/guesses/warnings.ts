/** Warns a developer of the updates that a device in edition 2 cannot predict. */

export const STAYS_HIDDEN =
  'shows only once it is done, because the cluster generates one of its values';

export const KEY_FROM_TIME =
  "takes a row's key from the time, so that key changes when the update is sent";

const warned = new WeakMap<object, Set<string>>();

/** Warns once for each `owner` and operation. */
export function warnOnce(owner: object, operation: string, fault: string): void {
  const operations = warned.get(owner) ?? new Set();
  if (operations.has(operation)) return;
  warned.set(owner, operations.add(operation));
  // oxlint-disable-next-line no-console -- The update still works, and a page has no other log.
  console.warn(
    `hearsay: the update ${operation} ${fault}: pass the value from the page, or use edition 3`,
  );
}
