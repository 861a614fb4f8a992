/** The network between a browser and its server, which a test can stall or cut. */

import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';

export class Cable {
  /** The port of the server on 127.0.0.1. */
  target = 0;
  #isCut = false;
  readonly #pairs = new Set<readonly [browser: Socket, server: Socket]>();
  readonly #listener = createServer((browser) => this.#accept(browser));

  static async open(): Promise<Cable> {
    const cable = new Cable();
    await once(cable.#listener.listen(0, '127.0.0.1'), 'listening');
    return cable;
  }

  get port(): number {
    return (this.#listener.address() as AddressInfo).port;
  }

  /** Requests on the open connections still arrive, but their replies are lost. */
  loseReplies(): void {
    for (const [browser, server] of this.#pairs) server.unpipe(browser).resume();
  }

  cut(): void {
    this.#isCut = true;
    for (const [browser] of this.#pairs) browser.destroy();
  }

  mend(): void {
    this.#isCut = false;
  }

  close(): void {
    this.cut();
    this.#listener.close();
  }

  #accept(browser: Socket): void {
    if (this.#isCut) return void browser.destroy();
    const server = connect(this.target, '127.0.0.1');
    const pair = [browser, server] as const;
    this.#pairs.add(pair);
    for (const [from, to] of [pair, [server, browser] as const]) {
      from.on('error', () => {}).pipe(to);
      from.on('close', () => {
        to.destroy();
        this.#pairs.delete(pair);
      });
    }
  }
}
