/**
 * Carries out what came over HTTP: each request is that of a client of its own, which has seen what the request
 * says. Nothing of it stays here but the numbers of updates.
 */

import { assert } from '../../base/assert.js';
import { HearsayError } from '../../base/errors.js';
import type { OperationDescription } from '../../base/operation-description.js';
import type { HttpAnswer, HttpRequest } from '../../ports/transport.js';
import { ChangingAnswers } from '../../runtime/changing-answers.js';
import type { Service } from '../../service/define.js';
import { forgetClosed, learn } from '../../frontend/past.js';
import { compareStamps, laterStamp } from '../../timestamp/stamp.js';
import { UNKNOWN_CLUSTER } from '../../wire/hello-messages.js';
import type { Answered, Arguments, Failed } from '../../wire/messages.js';
import type { AskedHere } from '../frontend/asked-here.js';
import type { ClientAnswer, ClientRequest } from '../frontend/request-check.js';
import { errorAnswer, jsonAnswer } from './answers.js';
import type { AskedOptions } from './asked.js';
import { dataEvent, eventStream } from './event-stream.js';
import { readSeen, type Seen, seenText } from './seen.js';
import {
  keyText,
  readKey,
  type UpdateIdentity,
  UpdateNumbers,
  type UpdateNumbersInit,
} from './update-numbers.js';

export interface CallInit extends Omit<UpdateNumbersInit, 'stamps'> {
  readonly service: Service;
  readonly frontend: Pick<AskedHere, 'ask' | 'clusterId' | 'follow' | 'stamps'>;
}

export interface Call {
  readonly request: HttpRequest;
  readonly operation: OperationDescription;
  readonly args: Arguments;
  readonly options: AskedOptions;
  readonly user: string;
}

interface Read {
  readonly kind: 'answered';
  readonly told: Pick<Answered, 'value' | 'guarantee'>;
}

/** Each request has a client to itself. */
const requestId = 1;

export class Calls {
  readonly #init: CallInit;
  readonly #numbers: UpdateNumbers;
  readonly #watched = new Set<ChangingAnswers<Read['told']>>();

  constructor(init: CallInit) {
    this.#init = init;
    this.#numbers = new UpdateNumbers({ ...init, stamps: () => init.frontend.stamps });
  }

  /** An id for an update to come: whoever has it may send the update as often as it takes. */
  key(request: HttpRequest): HttpAnswer {
    const { lane, stamp } = this.#seenBy(request);
    const body = `${keyText(this.#numbers.next(lane, stamp))}\n`;
    return { status: 200, contentType: 'text/plain; charset=utf-8', body };
  }

  async query(call: Call): Promise<HttpAnswer> {
    const seen = this.#seenBy(call.request);
    const answer = await this.#read(call, seen);
    if (answer.kind === 'failed') return this.#failed(answer, seen);
    return jsonAnswer(answer.told, this.#told(seen));
  }

  /** Server-sent events: the present answer, and each one that differs from the last. */
  async watch(call: Call): Promise<HttpAnswer> {
    const { request } = call;
    const seen = this.#seenBy(request);
    const answers = new ChangingAnswers({
      scheduler: this.#init.scheduler,
      follow: (onMove) => this.#init.frontend.follow(onMove),
      ask: async () => {
        const answer = await this.#read(call, seen);
        if (answer.kind === 'answered') return answer.told;
        throw new HearsayError(answer.code, answer.message, { definite: answer.definite });
      },
    });
    this.#watched.add(answers);
    // That comes with every end of the connection.
    const forget = (): void => {
      this.#watched.delete(answers);
      void answers.return();
    };
    request.signal.addEventListener('abort', forget, { once: true });
    const first = await answers.next();
    if (first.done === true) throw new HearsayError('UNAVAILABLE', 'this front end is stopping');
    // A browser that has lost the connection comes back with the last id, to whatever front end.
    return eventStream(request, first.value, answers, (told) =>
      dataEvent(seenText(this.#init.frontend.clusterId, seen), told),
    );
  }

  close(): void {
    for (const answers of this.#watched) void answers.return();
  }

  /** Asks a query of a session, which has seen the answer then. */
  async #read(call: Call, seen: Seen & { readonly lane: number }): Promise<Failed | Read> {
    const past = { ...seen };
    const answer = await this.#ask(call, {
      kind: 'client-query',
      requestId,
      session: this.#numbers.sessionOf(seen.lane),
      prev: past.prev,
      alternative: past.alternative,
      consistency: call.options.consistency,
      ...asked(call),
    });
    if (answer.kind === 'failed') return answer;
    assert(answer.kind === 'answered', `a query was answered with ${answer.kind}`);
    forgetClosed(seen, past, answer.timestamp);
    learn(seen, answer.timestamp);
    seen.stamp = laterStamp(seen.stamp, answer.latest);
    const { value, guarantee } = answer;
    return { kind: 'answered', told: { value: value ?? null, guarantee } };
  }

  async update(call: Call): Promise<HttpAnswer> {
    const { request, options } = call;
    const seen = this.#seenBy(request);
    const past = { ...seen };
    const key = keyOf(request, seen);
    const found = await this.#complete(call, key !== null);
    if (found.kind === 'failed') return this.#failed(found, seen);
    const identity = key ?? this.#numbers.next(seen.lane, seen.stamp);
    const answer = await this.#ask(call, {
      kind: 'client-update',
      requestId,
      ...identity,
      // A precondition is asked each time: replicas that know the update say so (rule A9).
      attempt: 1,
      prev: past.prev,
      alternative: past.alternative,
      minCopies: options.minCopies,
      ...asked(call),
      args: found.args,
    });
    if (answer.kind === 'failed') return this.#failed(answer, seen);
    assert(answer.kind === 'updated', `an update was answered with ${answer.kind}`);
    // Where the result was freed long ago, so was the place in the order.
    if (answer.repeated !== true) forgetClosed(seen, past, answer.timestamp);
    learn(seen, answer.timestamp, answer.alternative);
    seen.stamp = [answer.latest, identity.stamp].reduce(laterStamp, seen.stamp);
    const { result, copies, repeated } = answer;
    const done = { result: result ?? null, copies, ...(repeated === true ? { repeated } : {}) };
    return jsonAnswer(done, this.#told(seen));
  }

  async lookup(call: Call): Promise<HttpAnswer> {
    const found = await this.#ask(call, { kind: 'client-lookup', requestId, ...asked(call) });
    if (found.kind === 'failed') return errorAnswer(found);
    assert(found.kind === 'looked-up', `a lookup was answered with ${found.kind}`);
    return jsonAnswer(found.args);
  }

  /** The arguments with what the front end has to look up, unless they came complete. */
  async #complete(
    call: Call,
    hasKey: boolean,
  ): Promise<Failed | { readonly kind: 'looked-up'; readonly args: Arguments }> {
    const { operation, args, user } = call;
    const { name, hasLookup } = operation;
    if (!hasLookup) return { kind: 'looked-up', args };
    try {
      this.#init.service.parse('update', name, args, user);
      return { kind: 'looked-up', args };
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error;
      if (hasKey) {
        const remedy = `with a key ${name} takes what POST /v1/lookup/${name} answers, so that each sending says the same`;
        throw new HearsayError('INVALID', `${error.message}; ${remedy}`);
      }
    }
    const found = await this.#ask(call, { kind: 'client-lookup', requestId, ...asked(call) });
    assert(found.kind === 'failed' || found.kind === 'looked-up', `${found.kind} for a lookup`);
    return found;
  }

  #ask({ request }: Call, asked: ClientRequest): Promise<ClientAnswer> {
    return this.#init.frontend.ask(asked, request.signal, request.visitor);
  }

  #seenBy({ headers }: HttpRequest): Seen & { readonly lane: number } {
    const texts = headers['hearsay-timestamp'] ?? headers['last-event-id'] ?? '';
    const seen = readSeen(this.#init.frontend.clusterId, String(texts));
    return { ...seen, lane: this.#numbers.laneFor(seen.lane) };
  }

  #told(seen: Seen): Readonly<Record<string, string>> {
    const { clusterId } = this.#init.frontend;
    return clusterId === UNKNOWN_CLUSTER ? {} : { 'Hearsay-Timestamp': seenText(clusterId, seen) };
  }

  #failed(failed: Failed, seen: Seen): HttpAnswer {
    // A refusal in the order of forced updates is a result: the session has seen all before it.
    if (failed.timestamp !== undefined) learn(seen, failed.timestamp);
    return errorAnswer(failed, this.#told(seen));
  }
}

const asked = ({ operation, args, user, options }: Call) => ({
  operation: operation.name,
  args,
  user,
  timeoutMs: options.timeoutMs,
});

/** The id that the update came with, or null. */
function keyOf({ headers }: HttpRequest, { stamp }: Seen): UpdateIdentity | null {
  const text = headers['idempotency-key'];
  if (text === undefined) return null;
  const key = readKey(String(text));
  if (compareStamps(key.stamp, stamp) > 0) return key;
  // It would lose against what the session has read.
  const message =
    'the key is older than what this session has seen: take one right before the update; to send an update ' +
    'again, send the same Hearsay-Timestamp too';
  throw new HearsayError('INVALID', message);
}
