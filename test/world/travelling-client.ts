/** Wraps the production client, so that a test can move it to another front end or drop its next answer. */

import type { SessionId } from '../../src/base/ids.js';
import type { ClientOptions } from '../../src/client/api.js';
import { SessionClient } from '../../src/client/client.js';
import type { ClientComponents } from '../../src/client/frontend-connection.js';
import type { Message } from '../../src/wire/messages.js';
import { TappedTransport } from '../../lab/sim/hosts/tapped-transport.js';

export class TravellingClient {
  readonly client: SessionClient;
  readonly #transport: TappedTransport;
  #losesNext = false;
  lostAnswers = 0;

  /** `addresses` must name at least two front ends. */
  constructor(
    components: ClientComponents,
    addresses: readonly string[],
    session: SessionId,
    options: ClientOptions = {},
  ) {
    this.#transport = new TappedTransport(components.transport, {
      onReceive: (messages) => this.#onReceive(messages),
    });
    const transport = this.#transport;
    this.client = new SessionClient({ ...components, transport }, addresses, session, options);
  }

  ready(): Promise<void> {
    return this.client.ready();
  }

  /** Disconnects, and resolves once another front end has answered. */
  async move(): Promise<void> {
    const moved = new Promise<void>((resolve) => {
      const stop = this.client.onFrontend((frontend) => {
        if (frontend === null) return;
        stop();
        resolve();
      });
    });
    this.#transport.closeAll();
    await moved;
  }

  /** Drops the answer to the next update, and closes the connection. */
  loseNextAnswer(): void {
    this.#losesNext = true;
  }

  #onReceive(messages: readonly Message[]): boolean {
    if (!this.#losesNext || !messages.some(({ kind }) => kind === 'updated')) return true;
    this.#losesNext = false;
    this.lostAnswers++;
    this.#transport.closeAll();
    return false;
  }
}
