/** Limits the time of a dial. The lookup of a name, and each address of that name, get their own time. */

import { lookup as systemLookup } from 'node:dns';
import {
  getDefaultAutoSelectFamilyAttemptTimeout,
  type LookupFunction,
  setDefaultAutoSelectFamilyAttemptTimeout,
} from 'node:net';
import { LIMITS } from '../../base/limits.js';
import type { TransportLimits } from './limits.js';

/** Node.js abandons every address but the last after 250 or 500 ms, which is less than a satellite's round trip. */
const addressAttemptMs = (): number =>
  Math.max(LIMITS.addressAttemptMs, getDefaultAutoSelectFamilyAttemptTimeout());

/** Covers the connections that take no options, such as those of `fetch`. Only a program may call this, never the library. */
export const allowDistantAddresses = (): void =>
  setDefaultAutoSelectFamilyAttemptTimeout(addressAttemptMs());

/** Options of `net.connect`. */
export interface SocketOptions {
  readonly lookup: LookupFunction;
  readonly autoSelectFamilyAttemptTimeout: number;
}

export class DialDeadline {
  /** The step that has run out of time, or null. */
  missed: 'lookup' | 'connection' | null = null;
  readonly socketOptions: SocketOptions;
  readonly #onMissed: () => void;
  #timer: NodeJS.Timeout | undefined;
  #isCancelled = false;

  constructor(
    { dialMs, lookupMs }: Pick<TransportLimits, 'dialMs' | 'lookupMs'>,
    onMissed: () => void,
    lookup: LookupFunction = systemLookup,
  ) {
    this.#onMissed = onMissed;
    this.#allow('connection', dialMs);
    const attemptMs = addressAttemptMs();
    this.socketOptions = {
      autoSelectFamilyAttemptTimeout: attemptMs,
      lookup: (host, options, done) => {
        this.#allow('lookup', lookupMs);
        lookup(host, options, (error, found, family) => {
          const spare = Array.isArray(found) ? Math.min(found.length - 1, SPARE_ADDRESSES) : 0;
          this.#allow('connection', dialMs + spare * attemptMs);
          done(error, found, family);
        });
      },
    };
  }

  cancel(): void {
    this.#isCancelled = true;
    clearTimeout(this.#timer);
  }

  #allow(step: 'lookup' | 'connection', limitMs: number): void {
    if (this.#isCancelled) return;
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => {
      this.missed = step;
      this.cancel();
      this.#onMissed();
    }, limitMs);
  }
}

/** So many silent addresses of one name prolong a dial. */
const SPARE_ADDRESSES = 3;
