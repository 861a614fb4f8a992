/**
 * Runs the queries and updates of the HTTP API. Each request brings its session in a header, so the front end
 * stores nothing about the client.
 */

import { assert } from '../../base/assert.js';
import { HearsayError, type Reason } from '../../base/errors.js';
import { numberOf } from '../../log/record.js';
import { type FormAtFrontend, UNPARSED } from '../../log/update-form.js';
import {
  asksOutside,
  givenIn,
  NOW,
  type OperationDescription,
} from '../../base/operation-description.js';
import type { HttpAnswer, HttpRequest } from '../../platform/ports/transport.js';
import { ChangingAnswers } from '../../platform/runtime/changing-answers.js';
import { keyText, readSeen, type Seen, seenText } from '../../platform/runtime/session-text.js';
import type { Service } from '../../engine/service/define.js';
import { atTime } from '../../engine/environment/index.js';
import { learn, needsTrimming } from '../../timestamp/past.js';
import { laterStamp } from '../../timestamp/stamp.js';
import { copyArguments } from '../../wire/arguments.js';
import { durabilityOf, learnFrom, updateMessage } from '../../wire/client-update.js';
import { UNKNOWN_CLUSTER } from '../../wire/messages/hello.js';
import type { Answered, Arguments, ClientQuery, Failed } from '../../wire/messages.js';
import type { LocalClients } from '../frontend/local-clients.js';
import type { ClientAnswer, ClientRequest } from '../frontend/admission.js';
import { dataEvent, errorAnswer, eventStream, jsonAnswer } from './answers.js';
import { changeStream } from './changes.js';
import type { HttpOptions } from './request.js';
import { withoutProof } from '../../wire/lookup-proof.js';
import { expectKnownCluster, keyOf } from './idempotency-key.js';
import { type UpdateIdentity, UpdateNumbers, type UpdateNumbersInit } from './sessions.js';

export interface CallInit extends Omit<UpdateNumbersInit, 'stamps' | 'clusterId'> {
  readonly service: Service;
  readonly frontend: Pick<
    LocalClients,
    'ask' | 'clusterId' | 'explain' | 'follow' | 'stamps' | 'batchFor'
  >;
}

export interface HttpCall {
  readonly request: HttpRequest;
  readonly operation: OperationDescription;
  readonly args: Arguments;
  readonly options: HttpOptions;
  readonly user: string;
}

interface Read {
  readonly kind: 'answered';
  readonly body: Pick<Answered, 'value' | 'guarantee'>;
}

/** Each request has a client to itself. */
const requestId = 1;

const STOPPING = 'this front end is stopping';

export class Calls {
  readonly #init: CallInit;
  readonly #numbers: UpdateNumbers;
  readonly #watched = new Set<ChangingAnswers<Read['body']>>();
  #nextWatchId = 1;
  #isClosed = false;

  constructor(init: CallInit) {
    this.#init = init;
    this.#numbers = new UpdateNumbers({
      ...init,
      stamps: () => init.frontend.stamps,
      clusterId: () => init.frontend.clusterId,
    });
  }

  /** Issues an idempotency key, which belongs to the token's user. */
  key(request: HttpRequest): HttpAnswer {
    expectKnownCluster(this.#init.frontend.clusterId);
    const owner = request.visitor?.user ?? '';
    const { slot, stamp } = this.#seenBy(request, '', owner);
    const key = keyText(this.#numbers.key(slot, stamp, owner));
    // Shell scripts expect a line. Other programs copy the body into a header, where a newline is an error.
    const body = String(request.headers['accept']).includes('text/plain') ? key : `${key}\n`;
    return { status: 200, contentType: 'text/plain; charset=utf-8', body };
  }

  async query(call: HttpCall): Promise<HttpAnswer> {
    const seen = this.#seenBy(call.request);
    const answer = await this.#read(call, seen);
    if (answer.kind === 'failed') return this.#failed(answer, seen);
    return jsonAnswer(answer.body, this.#headersFor(seen));
  }

  /** Server-sent events: the present answer, and each one that differs from the last. */
  async watch(call: HttpCall): Promise<HttpAnswer> {
    const { request } = call;
    const seen = this.#seenBy(request, call.options.lastEventId);
    if (this.#isClosed) throw new HearsayError('UNAVAILABLE', STOPPING);
    const id = this.#nextWatchId++;
    const answers = new ChangingAnswers({
      scheduler: this.#init.scheduler,
      follow: (onMove) => this.#init.frontend.follow(onMove, id),
      ask: async (waitedMs) => {
        const answer = await this.#read(call, seen, { id, waitedMs });
        if (answer.kind === 'answered') return answer.body;
        throw new HearsayError(answer.code, answer.message, {
          definite: answer.definite,
          issues: answer.issues,
        });
      },
    });
    this.#watched.add(answers);
    // The signal fires whenever the connection ends.
    const forget = (): void => {
      this.#watched.delete(answers);
      void answers.return();
    };
    request.signal.addEventListener('abort', forget);
    const first = await answers.next();
    if (first.done === true) throw new HearsayError('UNAVAILABLE', STOPPING);
    // A browser that has lost the connection comes back with the last id, to whatever front end.
    return eventStream(request, first.value, answers, (body) =>
      dataEvent(seenText(this.#init.frontend.clusterId, seen), body),
    );
  }

  /** Streams the change feed. */
  changes(request: HttpRequest, options: HttpOptions, user: string): Promise<HttpAnswer> {
    const { scheduler, frontend } = this.#init;
    const now = async (): Promise<Seen['prev']> => {
      const seen = this.#seenBy(request);
      const fresh = { ...options, consistency: 'fresh' } as const;
      const answer = await this.#read(
        { request, operation: NOW, args: {}, options: fresh, user },
        seen,
      );
      if (answer.kind === 'failed') throw new HearsayError(answer.code, answer.message);
      return seen.prev;
    };
    return changeStream(request, options, {
      scheduler,
      now,
      batch: (wanted) => frontend.batchFor(wanted),
      isOpen: () => !this.#isClosed,
    });
  }

  close(): void {
    this.#isClosed = true;
    for (const answers of this.#watched) void answers.return();
  }

  /** Runs a query, and advances `seen` past the answer. */
  async #read(
    call: HttpCall,
    seen: Seen & { readonly slot: number },
    watch?: ClientQuery['watch'],
  ): Promise<Failed | Read> {
    const past = { prev: seen.prev, alternative: seen.alternative };
    const answer = await this.#ask(call, {
      kind: 'client-query',
      requestId,
      session: this.#numbers.sessionOf(seen.slot),
      prev: past.prev,
      alternative: past.alternative,
      consistency: call.options.consistency,
      ...asked(call),
      ...(call.options.copies === 1 ? { acceptsOneCopy: true } : null),
      ...(watch === undefined ? {} : { watch }),
    });
    if (answer.kind === 'failed') return answer;
    assert(answer.kind === 'answered', `a query was answered with ${answer.kind}`);
    learnFrom(seen, answer, past);
    seen.stamp = laterStamp(seen.stamp, answer.latest);
    const { value, guarantee } = answer;
    return { kind: 'answered', body: { value: value ?? null, guarantee } };
  }

  async update(call: HttpCall): Promise<HttpAnswer> {
    const { request, options } = call;
    const seen = this.#seenBy(request);
    const key = keyOf(request, seen.stamp, this.#init.frontend.clusterId);
    if (key !== null && needsTrimming(seen)) await this.#trim(call, seen);
    const past = { prev: seen.prev, alternative: seen.alternative };
    const { hasLookup } = call.operation;
    const found = hasLookup && key === null ? await this.#complete(call) : null;
    if (found?.kind === 'failed') return this.#failed(found, seen);
    const { session, n, stamp, answered } =
      key ?? this.#numbers.next(seen.slot, seen.stamp, call.user);
    const args = found?.args ?? call.args;
    const body = { session, n, stamp, operation: call.operation.name, args, user: call.user };
    const wanted = { minCopies: options.minCopies, durability: durabilityOf(options) };
    // The precondition is checked on every attempt. A replica that knows the update reports that (rule A9).
    const how = { requestId, answered, attempt: 1, timeoutMs: options.timeoutMs };
    const update = updateMessage(body, past, wanted, how);
    const reason = hasLookup && key !== null ? this.#rejectionOf(call, key) : null;
    const form: FormAtFrontend = reason ? { kind: 'rejected', reason, soFar: UNPARSED } : UNPARSED;
    const answer = await this.#ask(call, key === null ? update : { hasKey: true, form, ...update });
    if (answer.kind === 'failed') return this.#failed(answer, seen);
    assert(answer.kind === 'updated', `an update was answered with ${answer.kind}`);
    learnFrom(seen, answer, key === null ? past : null);
    seen.stamp = laterStamp(seen.stamp, laterStamp(answer.latest, stamp));
    const { result, copies, repeated } = answer;
    const done = { result: result ?? null, copies, ...(repeated === true ? { repeated } : {}) };
    return jsonAnswer(
      options.withId ? { id: numberOf(body), ...done } : done,
      this.#headersFor(seen),
    );
  }

  /** Removes closed origins by a query. If that fails, the update reports the cause. */
  async #trim(call: HttpCall, seen: Seen & { readonly slot: number }): Promise<void> {
    const options = { ...call.options, consistency: 'causal' } as const;
    await this.#read({ ...call, operation: NOW, args: {}, options }, seen);
  }

  async lookup(call: HttpCall): Promise<HttpAnswer> {
    const found = await this.#ask(call, { kind: 'client-lookup', requestId, ...asked(call) });
    if (found.kind === 'failed') return errorAnswer(found);
    assert(found.kind === 'looked-up', `a lookup was answered with ${found.kind}`);
    return jsonAnswer(found.args);
  }

  /** Completes the arguments by a lookup, if they need one. */
  async #complete(
    call: HttpCall,
  ): Promise<Failed | { readonly kind: 'looked-up'; readonly args: Arguments }> {
    const { operation, args } = call;
    const lack = atTime(this.#init.frontend.stamps.clockMs, '', () => this.#lackOf(call));
    // A lookup also runs if all that it finds is optional.
    const awaitsValues =
      asksOutside(operation) &&
      Object.keys(givenIn(operation, args)).length === Object.keys(args).length;
    if (lack === null && !awaitsValues) return { kind: 'looked-up', args };
    const found = await this.#ask(call, { kind: 'client-lookup', requestId, ...asked(call) });
    assert(found.kind === 'failed' || found.kind === 'looked-up', `${found.kind} for a lookup`);
    return found;
  }

  /** Returns why the arguments for a key are incomplete, or null. An earlier build may have executed them all the same. */
  #rejectionOf(call: HttpCall, { stamp }: UpdateIdentity): HearsayError | null {
    const { name } = call.operation;
    try {
      // A retry must get the verdict of the first attempt.
      const lack = atTime(stamp.physicalMs, '', () => this.#lackOf(call));
      const remedy = `with a key, send ${name} the result of POST /v1/lookup/${name}, so that every retry has the same arguments`;
      return lack === null
        ? null
        : new HearsayError('INVALID', `${lack.message}; ${remedy}`, { issues: lack.issues });
    } catch (error) {
      if (error instanceof HearsayError) return error;
      throw error;
    }
  }

  /** Says what the arguments lack, or returns null if they are complete. */
  #lackOf({
    operation: { name, onlyGenerates },
    args: sent,
    user,
  }: HttpCall): Omit<Reason, 'code'> | null {
    const args = withoutProof(sent);
    const { service } = this.#init;
    try {
      service.parse('update', name, copyArguments(args), user);
    } catch (error) {
      if (!(error instanceof HearsayError) || onlyGenerates === true) throw error;
      return error;
    }
    const generated = service.generatedArgument(name, args);
    return generated === undefined
      ? null
      : { message: `${name} generates a value for ${generated}` };
  }

  #ask({ request }: HttpCall, asked: ClientRequest): Promise<ClientAnswer> {
    return this.#init.frontend.ask(asked, request.signal, request);
  }

  #seenBy(
    { headers }: HttpRequest,
    lastEventId = '',
    keyOwner = '',
  ): Seen & { readonly slot: number } {
    const texts = headers['hearsay-timestamp'] ?? headers['last-event-id'] ?? lastEventId;
    const seen = readSeen(this.#init.frontend.clusterId, String(texts));
    const { prev, alternative, stamp } = seen;
    return { prev, alternative, stamp, slot: this.#numbers.slotFor(seen.slot, keyOwner) };
  }

  #headersFor(seen: Seen): Readonly<Record<string, string>> {
    const { clusterId } = this.#init.frontend;
    return clusterId === UNKNOWN_CLUSTER ? {} : { 'Hearsay-Timestamp': seenText(clusterId, seen) };
  }

  #failed(failed: Failed, seen: Seen): HttpAnswer {
    // A refusal in the order of forced updates is a result: the session has seen all before it.
    if (failed.timestamp !== undefined) learn(seen, failed.timestamp);
    return errorAnswer(failed, this.#headersFor(seen));
  }
}

const asked = ({ operation, args, user, options }: HttpCall) => ({
  operation: operation.name,
  args,
  user,
  timeoutMs: options.timeoutMs,
});
