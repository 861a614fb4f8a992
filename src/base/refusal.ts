/**
 * The operation is well formed, but the state does not allow it. This is a class so that it cannot be confused
 * with a JSON result that has a `refused` field.
 */
export class Refusal {
  readonly refused: string;

  constructor(message: string) {
    this.refused = message;
  }
}

/** Gets `refuse` itself, at which a stack trace ends. */
type RefusalObserver = (maker: (message: string) => Refusal) => void;

/** A service may import another copy of this package than its server, so all copies share this list. */
export const refusalObservers = (): RefusalObserver[] =>
  ((globalThis as Record<symbol, RefusalObserver[]>)[Symbol.for('hearsay.refusalObservers')] ??=
    []);

/** Return or throw this to refuse an operation: the call alone stops nothing. The client gets the error REFUSED with `message`. */
export function refuse(message: string): Refusal {
  for (const observe of refusalObservers()) observe(refuse);
  return new Refusal(message);
}

export const isRefusal = (value: unknown): value is Refusal => value instanceof Refusal;

/** Runs service code, and returns a refusal that the code throws. A logged call must not use this, because it replays as it first ran. */
export function orRefusal<Result>(run: () => Result): Result | Refusal {
  try {
    return run();
  } catch (thrown) {
    if (isRefusal(thrown)) return thrown;
    throw thrown;
  }
}
