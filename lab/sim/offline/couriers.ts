/** Two plain clients that both send each prepared update (rule A28). */

import { HearsayError } from '../../../src/base/errors.js';
import type { Random } from '../../../src/base/random.js';
import type { PreparedUpdate } from '../../../src/client/api.js';
import type { Transport } from '../../../src/platform/ports/transport.js';
import type { ClientHost } from '../hosts/client-host.js';
import { TappedTransport } from '../hosts/tapped-transport.js';
import type { World } from '../world.js';
import type { Ledger, MarkUpdate } from './ledger.js';

const UPDATES_MOST = 4;

export class Couriers {
  readonly #world: World;
  readonly #ledger: Ledger;
  readonly #random: Random;
  readonly #hosts: readonly ClientHost[];
  readonly #prepared = new Map<MarkUpdate, PreparedUpdate>();

  constructor(world: World, ledger: Ledger, random: Random) {
    this.#world = world;
    this.#ledger = ledger;
    this.#random = random;
    const tapped = (transport: Transport): Transport =>
      new TappedTransport(transport, () => ledger.tap());
    this.#hosts = [1, 2].map((number) =>
      world.newClient([], { user: '1', timeoutMs: 1500 }, `courier-${number}`, tapped),
    );
  }

  async play(isOver: () => boolean): Promise<void> {
    const random = this.#random;
    for (let left = UPDATES_MOST; left > 0 && !isOver(); left--) {
      await this.#world.pause(random.below(600));
      const isForced = random.chance(1, 3);
      const update = this.#ledger.add({
        device: null,
        isForced,
        isRefusable: false,
        dependsOn: null,
      });
      const { client } = random.pick(this.#hosts);
      const prepared = await client
        .prepare(isForced ? 'forcedMark' : 'mark', { key: update.key, ms: 0 })
        .catch(asHearsayError);
      if (prepared instanceof HearsayError) update.call = 'rejected';
      else await this.#sendTwice(update, JSON.parse(JSON.stringify(prepared)) as PreparedUpdate);
    }
  }

  /** Sends every update again. After the horizon, a replica must not mistake it for a new update. */
  async sendAgain(): Promise<void> {
    const host = this.#random.pick(this.#hosts);
    const sending = [...this.#prepared].map(([update, prepared]) =>
      this.#send(host, update, prepared),
    );
    await Promise.all(sending);
  }

  close(): void {
    for (const host of this.#hosts) host.vanish();
  }

  async #sendTwice(update: MarkUpdate, prepared: PreparedUpdate): Promise<void> {
    const random = this.#random;
    this.#prepared.set(update, prepared);
    const sending = this.#hosts.map(async (host) => {
      if (random.chance(1, 4)) host.breakConnection();
      await this.#world.pause(random.below(random.pick([2, 300])));
      await this.#send(host, update, prepared);
    });
    await Promise.all(sending);
  }

  /** An error's `definite` refers to its own call, so the update is rejected only while all errors are definite. */
  async #send({ client }: ClientHost, update: MarkUpdate, prepared: PreparedUpdate): Promise<void> {
    const result = await client.send(prepared).catch(asHearsayError);
    if (!(result instanceof HearsayError)) update.call = 'resolved';
    else if (update.call === 'open' || update.call === 'rejected')
      update.call = result.definite ? 'rejected' : 'doubtful';
  }
}

function asHearsayError(error: unknown): HearsayError {
  if (error instanceof HearsayError) return error;
  throw error;
}
