/** Recognizes the built-in page of any front end of the cluster, because that page moves to another front end if its own stops. */

import { LIMITS } from '../../base/limits.js';
import type { MemberAddress } from '../../wire/messages.js';

/** Returns `HOST:PORT` of an origin or an address, with one name for this machine. */
function placeOf(url: string): string {
  const host = url.toLowerCase().replace(/^\w+:\/\//, '');
  const place = /:\d+$/.test(host) ? host : `${host}:${url.startsWith('https:') ? 443 : 80}`;
  return place.replace(/^(?:127\.0\.0\.1|\[::1\]):/, 'localhost:');
}

export class OwnPages {
  /** Includes the front ends that have stopped, whose pages may still be open. The newest is last. */
  readonly #places = new Set<string>();

  add(frontends: readonly MemberAddress[]): void {
    for (const place of frontends.map(({ address }) => placeOf(address))) {
      this.#places.delete(place);
      this.#places.add(place);
    }
    for (const oldest of this.#places) {
      if (this.#places.size <= 2 * LIMITS.frontendsTold) return;
      this.#places.delete(oldest);
    }
  }

  has(origin: string): boolean {
    return this.#places.has(placeOf(origin));
  }
}
