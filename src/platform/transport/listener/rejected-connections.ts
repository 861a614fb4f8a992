/** Logs the connections that a listener turns away, without letting them flood the log. */

/** The kinds, and how many of them are called when they are counted. */
const REJECTIONS = {
  silent: 'connections that sent no hello in time',
  evicted: 'connections without hello that had to make room',
  'foreign-page': 'connections of pages of other hosts',
  unprotected: 'requests from a proxy to this front end without tokens',
  'no-tls': 'connections without proper TLS',
  'no-certificate': 'connections without a certificate that is trusted',
  full: 'connections refused at the connection limit',
  'not-http': 'connections that sent no valid HTTP request',
  'bad-upgrade': 'malformed WebSocket requests',
  text: 'text frames',
  'bad-frame': 'broken or too large frames',
  'long-hello': 'connections that sent too much before a hello',
  'slow-reader': 'connections closed because they do not read',
  'accept-failed': 'connections that could not be accepted',
} as const;

export type RejectedConnection = keyof typeof REJECTIONS;

/** Logs the first bad connection of each kind in a period and counts the rest, so that peers cannot flood the log. */
export class RejectionReporter {
  readonly #log: (what: string) => void;
  readonly #counts = new Map<RejectedConnection, number>();

  constructor(log: (what: string) => void) {
    this.#log = log;
  }

  /** `what` describes the incident and names the peer. */
  report(kind: RejectedConnection, what: string): void {
    const before = this.#counts.get(kind) ?? 0;
    this.#counts.set(kind, before + 1);
    if (before === 0) this.#log(what);
  }

  /** Logs how many incidents of each kind were left out. */
  endPeriod(): void {
    for (const [kind, count] of this.#counts) {
      if (count > 1) this.#log(`${count - 1} more ${REJECTIONS[kind]}`);
    }
    this.#counts.clear();
  }
}
