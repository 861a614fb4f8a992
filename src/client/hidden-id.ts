/** Gives an update's result an `id` that programs of 0.6.0 do not notice. */

/** An assignment makes an ordinary field, as on a result without `id`. */
function assignId(this: object, value: unknown): void {
  Reflect.deleteProperty(this, 'id');
  Object.defineProperty(this, 'id', {
    value,
    enumerable: true,
    writable: true,
    configurable: true,
  });
}

/** The id is not enumerable, because programs compare and print whole results. */
export const withHiddenId = <Result extends object>(result: Result, id: string): Result =>
  Object.defineProperty(result, 'id', { get: () => id, set: assignId, configurable: true });
