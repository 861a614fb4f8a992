/** Decides which unfinished TLS handshakes a listener logs. Healthy clients leave handshakes unfinished too. */

import type { TransportLimits } from '../limits.js';
import type { RejectedConnection } from './rejected-connections.js';

/** hearsay's clients and servers retry a failed dial sooner than this, and health checks repeat later. */
const RETRY_MS = 1000;

/** The causes that OpenSSL's error codes reveal. */
const CAUSES: readonly (readonly [code: RegExp, cause: string])[] = [
  [/HTTP_REQUEST$/, 'the peer sent plain text, and must use wss:// or https://'],
  [/CERTIFICATE_EXPIRED$/, 'the peer reports that the certificate of this process has expired'],
  [/UNKNOWN_CA$/, 'the peer does not trust the CA of this process'],
  [/ALERT_.*CERTIFICATE/, 'the peer rejects the certificate of this process'],
];

const HANG_UP_CAUSE =
  'the peer keeps leaving during the handshake, and probably rejects the certificate of this process';

export interface UnfinishedHandshake {
  readonly host: string;
  /** `HOST:PORT` */
  readonly remote: string;
  readonly errorCode: string;
  /** Whether the peer sent any bytes. */
  readonly hasSent: boolean;
}

type Report = (kind: RejectedConnection, what: string) => void;

export class HandshakeFailures {
  readonly #limits: TransportLimits;
  readonly #report: Report;
  /** The time of each host's latest hang-up, oldest first. */
  readonly #hangUpsMs = new Map<string, number>();

  constructor(limits: TransportLimits, report: Report) {
    this.#limits = limits;
    this.#report = report;
  }

  add({ host, remote, errorCode, hasSent }: UnfinishedHandshake, nowMs: number): void {
    const failure = `${remote} connected without proper TLS (${errorCode})`;
    if (errorCode === 'ECONNRESET' || errorCode === 'EPIPE') {
      // Health checks and the commands test a port without sending anything. Node.js rejects a certificate without
      // an alert, which looks like a program that exits while it dials. Only the rejecting peer retries.
      if (hasSent && this.#isRetry(host, nowMs))
        this.#report('no-tls', `${failure}: ${HANG_UP_CAUSE}`);
    } else if (hasSent) {
      const [, cause] = CAUSES.find(([code]) => code.test(errorCode)) ?? [];
      this.#report('no-tls', cause === undefined ? failure : `${failure}: ${cause}`);
    } else if (errorCode === 'ERR_TLS_HANDSHAKE_TIMEOUT') {
      this.#report('silent', `${remote} made no request within ${this.#limits.helloMs} ms: closed`);
    }
  }

  /** Records a hang-up, and returns whether it closely follows another of the same host. */
  #isRetry(host: string, nowMs: number): boolean {
    for (const [each, atMs] of this.#hangUpsMs) {
      if (nowMs - atMs < RETRY_MS) break;
      this.#hangUpsMs.delete(each);
    }
    const isRetry = this.#hangUpsMs.delete(host);
    this.#hangUpsMs.set(host, nowMs);
    return isRetry;
  }
}
