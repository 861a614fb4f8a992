/**
 * Finds initial addresses: replicas for servers, front ends for clients. The cluster, not discovery, decides
 * membership.
 */

/** A process as it makes itself known. */
export interface Registration {
  readonly kind: 'replica' | 'frontend';
  readonly name: string;
  /** `HOST:PORT` where others reach it. */
  readonly address: string;
}

export interface Discovery {
  /**
   * Returns the known `HOST:PORT` addresses, without this process's own if it is recognisable. Call it before each
   * attempt. Once filled, the list never becomes empty again, since an old address is a better guess than none.
   */
  addresses(): readonly string[];
  /**
   * Resolves after the first successful lookup, or on `close`. Until then an empty list means nothing. Never
   * rejects.
   */
  firstLook(): Promise<void>;
  /** Why the last lookup failed; null if it succeeded. */
  readonly problem: string | null;
  /** Requests an early lookup, because no address was reachable. */
  refresh(): void;
  /** Makes this process known, and keeps it known until `close`. Nothing to do for some kinds. */
  register(self: Registration): void;
  /** Stops lookups, and spends up to a second removing the registration. */
  close(): Promise<void>;
}
