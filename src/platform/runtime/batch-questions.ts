/** Requests for batches of the change feed that wait for their replies. A reply may come in several pieces. */

import { HearsayError } from '../../base/errors.js';
import type { Scheduler } from '../ports/scheduler.js';
import { type ChangesPiece, joinReply } from '../../wire/messages/history.js';
import { ABOVE_CORE_IDS, Questions } from './questions.js';

export interface BatchReply {
  readonly bytes: Uint8Array;
  readonly isIdle: boolean;
}

/** The ids stay above those of the driver's other questions, which share the connection. */
export class BatchQuestions extends Questions<BatchReply> {
  readonly #scheduler: Scheduler;
  readonly #pieces = new Map<number, ChangesPiece[]>();

  constructor(scheduler: Scheduler) {
    super(2 * ABOVE_CORE_IDS);
    this.#scheduler = scheduler;
  }

  /** Sends a request. Rejects with HearsayError. */
  askBatch(timeoutMs: number, send: (id: number) => void, link?: number): Promise<BatchReply> {
    return new Promise((resolve, reject) => {
      const id = this.open((outcome) => {
        timer.cancel();
        this.#pieces.delete(id);
        if (outcome instanceof HearsayError) reject(outcome);
        else resolve(outcome);
      }, link);
      const timer = this.#scheduler.after(timeoutMs, () =>
        this.end(id, new HearsayError('TIMEOUT', 'a batch of changes did not arrive in time')),
      );
      this.#pieces.set(id, []);
      send(id);
    });
  }

  has(id: number): boolean {
    return this.#pieces.has(id);
  }

  onPiece(piece: ChangesPiece): void {
    const pieces = this.#pieces.get(piece.requestId);
    pieces?.push(piece);
    if (pieces !== undefined && piece.isLast)
      this.end(piece.requestId, { bytes: joinReply(pieces), isIdle: piece.isIdle });
  }
}
