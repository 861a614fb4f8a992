/** Finds a replica that has the next page of the change feed. Replicas may differ in how much history they keep. */

import { HearsayError } from '../../base/errors.js';
import type { SessionId } from '../../base/ids.js';
import { candidates, isSilent, UNTRIED } from '../../frontend/routing.js';
import { type FrontendState, isMember } from '../../frontend/state.js';
import { readCursor } from '../../wire/history/cursor.js';
import { decodePage } from '../../wire/history/page.js';
import type { Scheduler } from '../../platform/ports/scheduler.js';
import type { LinkId, Links } from '../../platform/runtime/links.js';
import { PageQuestions, type PageReply } from '../../platform/runtime/page-questions.js';
import { type GetChanges, splitReply } from '../../wire/history-messages.js';
import type { Declined } from '../../wire/messages.js';
import { refusalOf } from './admission.js';

/** How long a replica may take for a page before the next replica is asked. */
const PAGE_MS = 4000;

/** All consumers prefer the same replica, because a change of replica makes a page more expensive. */
const ROUTE = 'changes' as SessionId;

export type PageRequest = Pick<GetChanges, 'after' | 'until'>;

export interface ChangeRelayInit {
  readonly state: FrontendState;
  readonly scheduler: Scheduler;
  readonly links: Links;
}

export class ChangeRelay {
  readonly questions: PageQuestions;
  readonly #init: ChangeRelayInit;

  constructor(init: ChangeRelayInit) {
    this.#init = init;
    this.questions = new PageQuestions(init.scheduler);
  }

  /** Answers a client on a socket. */
  async onRequest(client: LinkId, request: GetChanges): Promise<void> {
    const { links } = this.#init;
    const { requestId } = request;
    try {
      const { bytes, isIdle } = await this.pageFor(request);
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
  async pageFor(request: PageRequest): Promise<PageReply> {
    const { state, scheduler } = this.#init;
    if (request.after !== null) readCursor(request.after);
    const nowMs = scheduler.monotonicMs();
    const members = [...state.replicas.values()].filter((replica) => isMember(state, replica));
    const replies: PageReply[] = [];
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

  #ask(link: LinkId, { after, until }: PageRequest): Promise<PageReply> {
    const send = (requestId: number): void =>
      this.#init.links.send(link, { kind: 'get-changes', requestId, after, until });
    return this.questions.askPage(PAGE_MS, send, link);
  }
}

/** Returns the page that has the fewest records before it. */
function oldestOf(replies: readonly PageReply[]): PageReply | undefined {
  const ranked = replies.map((reply) => {
    const { dropped, counts } = readCursor(decodePage(reply.bytes).after);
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
