/** Holds a connection to its token: announces the expiry, accepts a renewal, and closes when the token ends. */

import { HearsayError } from '../../base/errors.js';
import type { Scheduler, TimerHandle } from '../ports/scheduler.js';
import type { Connection } from '../ports/transport.js';
import { encodeFrames } from '../../wire/codec.js';
import { type Admitted, expired, unauthorized } from './tokens.js';

/** The first notice comes this long before the expiry at most. Another follows whenever the time left has halved. */
const FIRST_NOTICE_MS = 60_000;
const LAST_NOTICE_MS = 200;
/** Timers cannot span weeks, and the wall clock may be set meanwhile. */
const LONGEST_WAIT_MS = 3_600_000;

interface AdmittedConnectionInit {
  readonly scheduler: Scheduler;
  readonly connection: Connection;
  /** The agreed protocol version. */
  readonly version: number;
  readonly verify: (token: string) => Promise<Admitted | HearsayError>;
}

export class AdmittedConnection {
  admitted: Admitted;
  readonly #init: AdmittedConnectionInit;
  #timer: TimerHandle;
  #isRenewing = false;
  #isStopped = false;

  constructor(init: AdmittedConnectionInit, admitted: Admitted) {
    this.#init = init;
    this.admitted = admitted;
    this.#timer = this.#schedule();
  }

  /** Replaces the token. A connection keeps its user and role, so any other token closes the connection. */
  async renew(token: string): Promise<void> {
    if (this.#isRenewing) return;
    this.#isRenewing = true;
    const next = await this.#init.verify(token);
    this.#isRenewing = false;
    if (this.#isStopped) return;
    const { connection } = this.#init;
    if (next instanceof HearsayError) return next.retriable ? undefined : reject(connection, next);
    if (
      next.user !== this.admitted.user ||
      next.isAdministrator !== this.admitted.isAdministrator ||
      next.isReader !== this.admitted.isReader
    ) {
      return reject(
        connection,
        unauthorized('the new token has another user or role: connect again'),
      );
    }
    this.admitted = next;
    this.#timer.cancel();
    this.#timer = this.#schedule();
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer.cancel();
  }

  #schedule(): TimerHandle {
    const { scheduler, connection, version } = this.#init;
    const leftMs = Math.max(0, this.admitted.untilMs - scheduler.wallMs());
    const noticeMs = Math.min(FIRST_NOTICE_MS, leftMs / 2);
    if (noticeMs < LAST_NOTICE_MS)
      return scheduler.after(leftMs, () => reject(connection, expired()));
    const waitMs = Math.ceil(leftMs - noticeMs);
    return scheduler.after(Math.min(waitMs, LONGEST_WAIT_MS), () => {
      this.#timer = this.#schedule();
      if (waitMs > LONGEST_WAIT_MS) return;
      for (const frame of encodeFrames([{ kind: 'token-expiring' }], version))
        connection.send(frame);
    });
  }
}

export function reject(connection: Connection, { code, message }: HearsayError): void {
  for (const frame of encodeFrames([{ kind: 'rejected', code, message }])) connection.send(frame);
  connection.close({ kind: 'protocol-error', message });
}
