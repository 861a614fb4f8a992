/** Gives updates their ids and stamps in advance, so that a program can store them and send them again (rule A28). */

import { isPromise } from '../base/any-realm.js';
import { HearsayError } from '../base/errors.js';
import { isContinued } from '../base/ids.js';
import type { Random } from '../base/random.js';
import type { Scheduler } from '../platform/ports/scheduler.js';
import { isOfOtherCluster } from '../platform/runtime/key-numbers.js';
import { pause } from '../platform/runtime/retry.js';
import {
  keyText,
  nothingSeen,
  readKey,
  readSeen,
  seenText,
} from '../platform/runtime/session-text.js';
import { UpdateIssuer } from '../platform/runtime/update-issuer.js';
import { alternatives, show } from '../base/text/phrases.js';
import { laterStamp } from '../timestamp/stamp.js';
import { UNKNOWN_CLUSTER } from '../wire/messages/hello.js';
import type { ClientToFrontend, FrontendHello, LookedUp, MessageOf } from '../wire/messages.js';
import type { PreparedUpdate } from './api.js';
import type { SessionCall, StoredIdentity } from './session/events.js';
import type { SessionState } from './session/state.js';

const RETRY_MS = 100;

type CallToPrepare = Pick<SessionCall, 'operation' | 'args' | 'timeoutMs'>;

interface PreparerInit {
  readonly scheduler: Scheduler;
  readonly random: Random;
  readonly session: Readonly<Pick<SessionState, 'user' | 'prev' | 'alternative' | 'stamp'>>;
  readonly frontend: () => FrontendHello | null;
  readonly ask: <Reply>(
    make: (requestId: number) => ClientToFrontend,
    timeoutMs: number,
  ) => Promise<Reply>;
  readonly isOpen: () => boolean;
}

export class Preparer {
  readonly #init: PreparerInit;
  readonly #issuer: UpdateIssuer;

  constructor(init: PreparerInit) {
    this.#init = init;
    this.#issuer = new UpdateIssuer({ ...init, clusterId: () => this.#clusterId });
  }

  get #clusterId(): string {
    return this.#init.frontend()?.cluster.clusterId ?? UNKNOWN_CLUSTER;
  }

  /** Retries until the call's timeout. Preparing has no effect, so every error is definite. */
  async prepare(call: CallToPrepare): Promise<PreparedUpdate> {
    const { scheduler, isOpen } = this.#init;
    const deadlineMs = scheduler.monotonicMs() + call.timeoutMs;
    const leftMs = (): number => Math.max(1, Math.ceil(deadlineMs - scheduler.monotonicMs()));
    for (;;) {
      try {
        if (!isOpen()) throw new HearsayError('UNAVAILABLE', 'the client was closed');
        return await this.#attempt(call, leftMs);
      } catch (error) {
        if (!(error instanceof HearsayError)) throw error;
        if (!error.retriable || !isOpen() || leftMs() <= RETRY_MS)
          throw new HearsayError(error.code, error.message, {
            definite: true,
            issues: error.issues,
          });
        await pause(scheduler, RETRY_MS);
      }
    }
  }

  async #attempt(
    { operation, args: given }: CallToPrepare,
    leftMs: () => number,
  ): Promise<PreparedUpdate> {
    const { ask, session } = this.#init;
    const { user } = session;
    const lookup = { kind: 'client-lookup', operation, args: given, user } as const;
    const { args } = this.#hasLookup(operation)
      ? await ask<LookedUp>(
          (requestId) => ({ ...lookup, requestId, timeoutMs: leftMs() }),
          leftMs(),
        )
      : lookup;
    const time = await ask<MessageOf<'time'>>(
      (requestId) => ({ kind: 'get-time', requestId, user }),
      leftMs(),
    );
    const latest = laterStamp(time.latest, session.stamp);
    const { prev, alternative, stamp } = session;
    return {
      operation,
      args,
      user,
      key: keyText(this.#issuer.issue(user, { latest, clockMs: time.clockMs })),
      timestamp: seenText(this.#clusterId, { prev, alternative, stamp, slot: null }),
    };
  }

  /** Throws HearsayError if the front end could not send this update. */
  #hasLookup(operation: string): boolean {
    const hello = this.#init.frontend();
    if (hello === null) throw new HearsayError('UNAVAILABLE', 'no front end has answered yet');
    const updates = hello.operations.filter(({ kind }) => kind === 'update');
    const known = updates.find(({ name }) => name === operation);
    if (known !== undefined) return known.hasLookup;
    const names = updates.map(({ name }) => name);
    const remedy = names.length === 0 ? '' : `; ${alternatives(operation, names)}`;
    throw new HearsayError(
      'INVALID',
      `${hello.cluster.service} has no update ${show(operation)}${remedy}`,
    );
  }
}

/** Throws HearsayError INVALID for an object that `prepare` did not return, or returned at another cluster. */
export function readPrepared(update: PreparedUpdate, clusterId = UNKNOWN_CLUSTER): StoredIdentity {
  const { cluster, stored } = parse(update);
  if (cluster === clusterId || cluster === UNKNOWN_CLUSTER) return stored;
  if (clusterId === UNKNOWN_CLUSTER) {
    const message = 'the front end has not reached a replica yet: send the update again';
    throw new HearsayError('UNAVAILABLE', message, { definite: true });
  }
  // A restored cluster knows the executed ids, but no timestamps.
  const { prev, alternative } = nothingSeen();
  if (isContinued(cluster, clusterId) && !isOfOtherCluster(stored, clusterId))
    return { ...stored, prev, alternative };
  const message = `the update was prepared at cluster ${cluster}, but this client uses ${clusterId}`;
  throw new HearsayError('INVALID', message);
}

function parse(update: PreparedUpdate): { cluster: string; stored: StoredIdentity } {
  const remedy = isPromise(update)
    ? 'await prepare first'
    : typeof update === 'string'
      ? 'parse its JSON first'
      : 'keep all its fields unchanged';
  const message = `send takes the object that prepare returned: ${remedy}`;
  const texts: unknown[] = [update?.operation, update?.user, update?.key, update?.timestamp];
  if (texts.some((text) => typeof text !== 'string')) throw new HearsayError('INVALID', message);
  const [cluster = ''] = update.timestamp.split('/');
  try {
    const { prev, alternative } = readSeen(cluster, update.timestamp);
    return { cluster, stored: { ...readKey(update.key), user: update.user, prev, alternative } };
  } catch (cause) {
    throw new HearsayError('INVALID', message, { cause });
  }
}
