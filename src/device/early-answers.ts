/** Shows the cluster's answers to local queries whose rows are still on their way (rule A53). */

import { LIMITS } from '../base/limits.js';
import type { QueryState } from '../offline/api.js';
import { isConnected } from '../offline/context.js';
import { keyOf } from '../offline/log/answers.js';
import { type CachedAnswer, timestampOf } from '../offline/log/state.js';
import type { WatchedQuery } from '../offline/watch.js';
import type { Arguments } from '../wire/arguments.js';
import { Basis } from './basis.js';
import type { Device, HeldScope } from './held-scope.js';
import { withoutAnswer } from './local-query.js';

/** A stored answer would keep rows that have left their scope. */
export const earlyQueryOf = (operation: string, args: Arguments): WatchedQuery => ({
  key: `early ${keyOf(operation, args, undefined)}`,
  operation,
  args,
  isUnstored: true,
});

export class EarlyAnswers {
  readonly #device: Device;
  readonly #subscribed = new Map<string, { readonly early: EarlyAnswer; subscribers: number }>();

  constructor(device: Device) {
    this.#device = device;
  }

  /** Returns the function that ends the subscription. */
  subscribe(query: WatchedQuery, held: HeldScope): () => void {
    const subscribed = this.#subscribed.get(query.key) ?? {
      early: new EarlyAnswer(this.#device, query, held),
      subscribers: 0,
    };
    this.#subscribed.set(query.key, subscribed);
    subscribed.subscribers++;
    return () => {
      if (--subscribed.subscribers === 0 && this.#subscribed.delete(query.key))
        subscribed.early.end();
    };
  }

  /** `own` is what the device's rows answer. */
  read({ key }: WatchedQuery, own: QueryState): QueryState {
    return this.#subscribed.get(key)?.early.read(own) ?? own;
  }

  advance(): void {
    let room: number = LIMITS.earlyQueries;
    for (const { early } of this.#subscribed.values()) if (early.isWatched) room--;
    for (const { early } of this.#subscribed.values()) if (room > 0 && early.begin()) room--;
  }
}

class EarlyAnswer {
  readonly #device: Device;
  readonly #query: WatchedQuery;
  readonly #held: HeldScope;
  #unsubscribe: (() => void) | null = null;
  /** Has the cluster's latest answer from before the handover. */
  #basis: Basis | null = null;
  /** Null while the query has no value. */
  #shown: QueryState | null = null;
  /** The latest answer that the query has shown. */
  #latestShown: CachedAnswer | null = null;
  /** Tests whether the rows were requested again after that answer. */
  #isRenewed: (() => boolean) | null = null;

  constructor(device: Device, query: WatchedQuery, held: HeldScope) {
    this.#device = device;
    this.#query = query;
    this.#held = held;
  }

  get isWatched(): boolean {
    return this.#unsubscribe !== null;
  }

  /** Returns whether the query begins to ask the cluster. */
  begin(): boolean {
    if (this.isWatched || !this.#held.handover.isOpen || this.#isBarred) return false;
    if (this.#held.view() !== null) return false;
    this.#unsubscribe = this.#device.watches.subscribe(this.#query);
    return true;
  }

  end(): void {
    this.#unsubscribe?.();
    this.#unsubscribe = this.#basis = this.#shown = this.#latestShown = this.#isRenewed = null;
  }

  read(own: QueryState): QueryState {
    if (this.isWatched && (this.#isBarred || this.#isVoid || this.#isSurpassed)) this.end();
    if (!this.isWatched) return own;
    const { context, watches } = this.#device;
    const { state } = context.journal;
    const watch = watches.get(this.#query.key);
    const latest = watch?.evicted;
    if (latest !== undefined && latest !== this.#basis?.answer && this.#held.handover.isOpen)
      this.#basis = new Basis(latest, state.era, this.#device, this.#held.group);
    const blank = withoutAnswer(own.error, own.progress ?? 1);
    if (this.#basis === null || this.#isVoid) return blank;
    const { answer } = this.#basis;
    if (this.#basis.follow(state) && !this.#basis.lacksUpdates()) {
      const { value, digest, answeredAtMs } = answer;
      const isLive = watch?.isLive === true && latest?.digest === digest;
      const guarantee = isLive ? answer.guarantee : 'cached';
      this.#latestShown = answer;
      return (this.#shown = { ...blank, value, guarantee, answeredAtMs });
    }
    // Only the cluster can show this update. The page stays as it is for that round trip, but not for longer.
    const isSending = isConnected(context) && state.waiting.size === 0 && !watch?.error;
    if (!isSending) this.#shown = null;
    return this.#shown ?? blank;
  }

  get #isBarred(): boolean {
    const { handover, isForeign, isRefused } = this.#held;
    return isForeign || isRefused || handover.isOtherVersion;
  }

  /** The answer belongs to an earlier cluster, or to other claims. */
  get #isVoid(): boolean {
    const { journal, link } = this.#device.context;
    const basis = this.#basis;
    if (basis === null) return false;
    return basis.era !== journal.state.era || basis.answer.claimsDigest !== link.claimsDigest;
  }

  /** Another tab may have stored older rows. Timestamps alone cannot end the wait, because they omit dropped origins (rule D9). */
  get #isSurpassed(): boolean {
    const rows = this.#held.view()?.answer;
    if (rows === undefined) return false;
    const shown = this.#latestShown?.timestamp ?? {};
    if (timestampOf(shown).leq(timestampOf(rows?.timestamp ?? {}))) return true;
    this.#isRenewed ??= this.#held.renew();
    return this.#isRenewed();
  }
}
