/** Holds back the answer to an update until a replica has noted which files the update has moved (rule P3). */

import { HearsayError } from '../../base/errors.js';
import { IMPORT } from '../../base/import-update.js';
import type { Scheduler } from '../../platform/ports/scheduler.js';
import type { LinkId } from '../../platform/runtime/links.js';
import { pause } from '../../platform/runtime/retry.js';
import type { Past } from '../../timestamp/past.js';
import type { ClientUpdate } from '../../wire/messages.js';
import type { ClientAnswer, Sender } from '../frontend/admission.js';

/** An update may wait for its dependencies. Its answer then goes first, and the notes follow. */
const HOLD_MS = 2000;
const AGAIN_MS = 1000;
const ATTEMPTS = 30;

type Call = readonly [request: ClientUpdate, sender: Sender];

/** `past` includes the update, and is absent if the update's outcome is unknown. */
type Follow = (request: ClientUpdate, sender: Sender, past?: Past) => Promise<void>;

export class FollowedUpdates {
  readonly #scheduler: Scheduler;
  readonly #follow: Follow;
  /** By client and request id. */
  readonly #open = new Map<LinkId, Map<number, Call>>();
  /** Each client's latest held answer. Its later updates are answered afterwards. */
  readonly #held = new Map<LinkId, Promise<void>>();
  #isClosed = false;

  constructor(scheduler: Scheduler, follow: Follow) {
    this.#scheduler = scheduler;
    this.#follow = follow;
  }

  /** A causal `apply` reads no rows, so it moves a file only if the arguments have a hash. */
  onUpdate(client: LinkId, request: ClientUpdate, sender: Sender, isForced: boolean): void {
    // An import brings its own bytes, and must not get those of another scope.
    if (request.operation === IMPORT.name) return;
    if (!isForced && !/[\da-f]{64}/.test(JSON.stringify(request.args))) return;
    const open = this.#open.get(client) ?? new Map<number, Call>();
    this.#open.set(client, open.set(request.requestId, [request, sender]));
  }

  onAnswer(client: LinkId, answer: ClientAnswer, send: () => void): void {
    const open = this.#open.get(client);
    const call = open?.get(answer.requestId);
    if (open?.delete(answer.requestId) === true && open.size === 0) this.#open.delete(client);
    let noted: Promise<void> | undefined;
    if (call !== undefined && answer.kind === 'failed' && !answer.definite) this.#followLater(call);
    if (call !== undefined && answer.kind === 'updated') {
      const { timestamp: prev, alternative = prev } = answer;
      noted = this.#followBriefly(call, { prev, alternative });
    }
    const earlier = answer.kind === 'answered' ? undefined : this.#held.get(client);
    if (noted === undefined && earlier === undefined) return send();
    const held = Promise.all([earlier, noted]).then(() => {
      if (this.#held.get(client) === held) this.#held.delete(client);
      return send();
    });
    this.#held.set(client, held);
  }

  onClientGone(client: LinkId): void {
    for (const call of this.#open.get(client)?.values() ?? []) this.#followLater(call);
    this.#open.delete(client);
  }

  close(): void {
    this.#isClosed = true;
  }

  #followBriefly(call: Call, past: Past): Promise<void> {
    return new Promise((resolve) => {
      const timer = this.#scheduler.after(HOLD_MS, resolve);
      // The core is still performing the effects of its step.
      this.#scheduler.soon(() => {
        void this.#persist(call, past).finally(() => (timer.cancel(), resolve()));
      });
    });
  }

  /** The update may have taken effect, and its client may never retry. */
  #followLater(call: Call): void {
    if (!this.#isClosed) this.#scheduler.after(AGAIN_MS, () => void this.#persist(call));
  }

  async #persist(call: Call, past?: Past): Promise<void> {
    for (let attempt = 1; attempt <= ATTEMPTS && !this.#isClosed; attempt++) {
      try {
        return await this.#follow(...call, past);
      } catch (error) {
        if (!(error instanceof HearsayError)) throw error;
        if (!error.retriable || this.#isClosed) return;
        await pause(this.#scheduler, AGAIN_MS);
      }
    }
  }
}
