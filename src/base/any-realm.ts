/**
 * Recognizes values whichever realm has made them. A `vm` context or a frame has its own `Object`, `Error` and so on,
 * so `instanceof` fails across realms. Under Jest, even the results and errors of Node.js come from another realm.
 */

/** Whether a value is an object of no class: `{}`, also without a prototype, as parsers of query strings return it. */
export function isPlainObject(value: unknown): value is Readonly<Record<string, unknown>> {
  if (typeof value !== 'object' || value === null) return false;
  const prototype = Object.getPrototypeOf(value) as object | null;
  if (prototype === Object.prototype || prototype === null) return true;
  // Inherited data would be lost on the way.
  return Object.getPrototypeOf(prototype) === null && Object.keys(prototype).length === 0;
}

const hasTag = (value: unknown, tag: string): boolean =>
  typeof value === 'object' && Object.prototype.toString.call(value) === tag;

export const isBytes = (value: unknown): value is Uint8Array =>
  value instanceof Uint8Array ||
  (ArrayBuffer.isView(value) && hasTag(value, '[object Uint8Array]'));

export const isPromise = (value: unknown): value is Promise<unknown> =>
  typeof (value as Partial<Promise<unknown>> | null | undefined)?.then === 'function' &&
  hasTag(value, '[object Promise]');

export const isError = (value: unknown): value is Error =>
  value instanceof Error ||
  hasTag(value, '[object Error]') ||
  hasTag(value, '[object DOMException]');
