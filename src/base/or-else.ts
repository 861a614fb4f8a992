/** Returns the result of `read`, or `fallback` if it throws. Use it only if the cause of a failure does not matter. */
export function orElse<Result, const Fallback>(
  read: () => Result,
  fallback: Fallback,
): Result | Fallback {
  try {
    return read();
  } catch {
    return fallback;
  }
}

/** Returns undefined if the text is not JSON. */
export const jsonIn = (text: string): unknown => orElse((): unknown => JSON.parse(text), undefined);
