/** Makes a wait abortable with an AbortSignal. */

/**
 * Settles as `begin` does, unless the signal comes first: then it rejects with the signal's reason, as the
 * platform's own functions do, and `giveUp` is called.
 */
export function unlessAborted<Result>(
  signal: AbortSignal | undefined,
  begin: () => Promise<Result>,
  giveUp: () => void = () => {},
): Promise<Result> {
  return signal === undefined ? begin() : raceWith(signal, begin, giveUp);
}

async function raceWith<Result>(
  signal: AbortSignal,
  begin: () => Promise<Result>,
  giveUp: () => void,
): Promise<Result> {
  signal.throwIfAborted();
  let onAbort = (): void => {};
  const aborted = new Promise<never>((_, reject) => {
    onAbort = () => {
      reject(signal.reason as Error);
      giveUp();
    };
    signal.addEventListener('abort', onAbort, { once: true });
  });
  try {
    return await Promise.race([begin(), aborted]);
  } finally {
    signal.removeEventListener('abort', onAbort);
  }
}
