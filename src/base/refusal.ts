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

/** Return this to refuse an operation. The client gets the error REFUSED with `message`. */
export const refuse = (message: string): Refusal => new Refusal(message);

export const isRefusal = (value: unknown): value is Refusal => value instanceof Refusal;
