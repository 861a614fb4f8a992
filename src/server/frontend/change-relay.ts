/** Finds a replica that has the next batch of the change feed. Replicas may differ in how much history they keep. */

import { HearsayError } from '../../base/errors.js';
import type { SessionId } from '../../base/ids.js';
import { isAtBranch, isOwnBranch } from '../../frontend/branch.js';
import { candidates, isSilent, UNTRIED } from '../../frontend/routing.js';
import { type FrontendState, isMember } from '../../frontend/state.js';
import { readCursor } from '../../wire/history/cursor.js';
import { decodeBatch } from '../../wire/history/batch.js';
import type { Scheduler } from '../../platform/ports/scheduler.js';
import type { LinkId, Links } from '../../platform/runtime/links.js';
import { BatchQuestions, type BatchReply } from '../../platform/runtime/batch-questions.js';
import { type GetChanges, splitReply } from '../../wire/messages/history.js';
import type { Declined } from '../../wire/messages.js';
import { refusalOf } from './admission.js';

/** How long a replica may take for a batch before the next replica is asked. */
const BATCH_MS = 4000;

/** All consumers prefer the same replica, because a change of replica makes a batch more expensive. */
const ROUTE = 'changes' as SessionId;

export type BatchRequest = Pick<GetChanges, 'after' | 'until'>;

export interface ChangeRelayInit {
  readonly state: FrontendState;
  readonly scheduler: Scheduler;
  readonly links: Links;
}

export class ChangeRelay {
  readonly questions: BatchQuestions;
  readonly #init: ChangeRelayInit;

  constructor(init: ChangeRelayInit) {
    this.#init = init;
    this.questions = new BatchQuestions(init.scheduler);
  }

  /** Answers a client on a socket. */
  async onRequest(client: LinkId, request: GetChanges): Promise<void> {
    const { links } = this.#init;
    const { requestId } = request;
    try {
      const { bytes, isIdle } = await this.batchFor(request);
      for (const piece of splitReply(bytes))
        links.send(client, { kind: 'changes', requestId, ...piece, isIdle });
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error;
      links.send(client, refusalOf(requestId, error));
    }
  }

  /** Returns whether the refusal belongs to a request for changes. */
  onDeclined({ requestId, code, message }: Declined): boolean {
    return (
      this.questions.has(requestId) &&
      this.questions.end(requestId, new HearsayError(code, message))
    );
  }

  /** Rejects with HearsayError. */
  async batchFor(request: BatchRequest): Promise<BatchReply> {
    const { state, scheduler } = this.#init;
    if (request.after !== null) readCursor(request.after);
    const nowMs = scheduler.monotonicMs();
    const members = [...state.replicas.values()].filter((replica) =>
      isAtBranch(state) ? isOwnBranch(state, replica) : isMember(state, replica),
    );
    const replies: BatchReply[] = [];
    const errors: HearsayError[] = [];
    for (const replica of candidates(state, UNTRIED, ROUTE, nowMs)) {
      if (replica.link === null || isSilent(replica, nowMs)) continue;
      try {
        const reply = await this.#ask(replica.link, request);
        // An idle replica may be cut off from its peers, so the other replicas are asked too.
        if (request.after !== null && !reply.isIdle) return reply;
        replies.push(reply);
      } catch (error) {
        if (!(error instanceof HearsayError) || error.code === 'INVALID') throw error;
        errors.push(error);
      }
    }
    const reply = request.after === null ? oldestOf(replies) : replies[0];
    if (reply !== undefined) return reply;
    throw summaryOf(errors, members.length > 0 && errors.length >= members.length);
  }

  #ask(link: LinkId, { after, until }: BatchRequest): Promise<BatchReply> {
    const send = (requestId: number): void =>
      this.#init.links.send(link, { kind: 'get-changes', requestId, after, until });
    return this.questions.askBatch(BATCH_MS, send, link);
  }
}

/** Returns the batch that has the fewest records before it. */
function oldestOf(replies: readonly BatchReply[]): BatchReply | undefined {
  const ranked = replies.map((reply) => {
    const { dropped, counts } = readCursor(decodeBatch(reply.bytes).after);
    return { reply, dropped, records: [...counts].reduce((sum, [, count]) => sum + count, 0) };
  });
  return ranked.sort((one, other) => one.dropped - other.dropped || one.records - other.records)[0]
    ?.reply;
}

/** An error is final only if every member has given a final error. */
function summaryOf(errors: readonly HearsayError[], isFromAll: boolean): HearsayError {
  if (!isFromAll || errors.some(({ retriable }) => retriable)) {
    const reasons = errors.map(({ message }) => message.split(';')[0]);
    if (!isFromAll) reasons.push('not every member can be reached');
    return new HearsayError(
      'UNAVAILABLE',
      `no replica can send changes now (${reasons.join('; ')}); see hearsay status`,
    );
  }
  return (
    errors.find(({ code }) => code !== 'REFUSED') ??
    new HearsayError(
      'REFUSED',
      'no replica keeps history; start the replicas with --keep-history, such as --keep-history 7d',
    )
  );
}
