/** Makes pings rare while a front end has so many clients that their pings would crowd out requests. */

import { LIMITS } from '../../base/limits.js';
import type { LinkId, Links } from '../../platform/runtime/links.js';

/** Each change is sent to all clients, so a crowd begins well above the size at which it ends. */
const CROWD_BEGINS = 1.2 * LIMITS.pingedClients;

export class Crowd {
  readonly #links: Pick<Links, 'send' | 'allowQuiet'>;
  readonly #clients = new Set<LinkId>();
  #quietMs = 0;

  constructor(links: Pick<Links, 'send' | 'allowQuiet'>) {
    this.#links = links;
  }

  add(client: LinkId): void {
    this.#clients.add(client);
    this.#links.allowQuiet(client, () => this.#quietMs);
    if (this.#quietMs > 0) this.#announce(client);
    else if (this.#clients.size >= CROWD_BEGINS) this.#change(LIMITS.quietMs);
  }

  delete(client: LinkId): void {
    this.#clients.delete(client);
    if (this.#quietMs > 0 && this.#clients.size <= LIMITS.pingedClients) this.#change(0);
  }

  #change(quietMs: number): void {
    this.#quietMs = quietMs;
    for (const client of this.#clients) this.#announce(client);
  }

  #announce(client: LinkId): void {
    this.#links.send(client, { kind: 'quiet', quietMs: this.#quietMs });
  }
}
