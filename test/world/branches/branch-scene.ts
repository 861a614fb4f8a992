/** An office of voting members with branches, and a client that is confined to one site at a time. */

import { expect } from 'chai';
import type { ClientHost } from '../../../lab/sim/hosts/client-host.js';
import type { WorldInit } from '../../../lab/sim/world.js';
import { HearsayError } from '../../../src/base/errors.js';
import type { Client, ClientOptions } from '../../../src/client/api.js';
import { kv } from '../../../src/services/kv/kv.js';
import { between, cut, expectRest, mend } from '../crowd.js';
import { World } from '../world.js';

export const VISIT = { key: 'visits', amount: 1 };
export const VISITS = { key: 'visits' };

export class BranchScene {
  readonly world: World;
  readonly #travellers = new Map<
    Client,
    { readonly host: ClientHost; readonly at: { site: string } }
  >();

  /** By default there are three members and two branches, which all run `serve`. */
  constructor(init: Partial<WorldInit>) {
    const sites = { replicas: 3, branches: 2, frontends: 0, serves: true };
    this.world = new World({ seed: 1, service: kv, trace: false, ...sites, ...init });
  }

  async clientAt(site: string, options: ClientOptions = {}, clockAheadMs = 0): Promise<Client> {
    const at = { site };
    const host = this.world.newClient([], { user: 'till', ...options }, undefined, (inner) => ({
      listen: (init) => inner.listen(init),
      dial: (address) =>
        address.startsWith(`${at.site}:`)
          ? inner.dial(address)
          : Promise.reject(new Error('out of reach')),
    }));
    host.stepClock(clockAheadMs);
    this.#travellers.set(host.client, { host, at });
    await this.world.until(host.client.ready());
    return host.client;
  }

  /** From now on the client reaches only this site. */
  move(client: Client, site: string): void {
    const traveller = this.#travellers.get(client);
    if (traveller === undefined) throw new Error('the client belongs to no site');
    traveller.at.site = site;
    traveller.host.breakConnection();
  }

  /** Loses what the site sends to the client, without breaking their connection. */
  mute(site: string, client: Client): void {
    cut(this.world, [[site, this.#travellers.get(client)?.host.name ?? '']], null);
  }

  async cutOff(branch: string, members = this.#members): Promise<void> {
    cut(this.world, between([branch], members), 0);
    await this.world.run(100);
  }

  reconnect(branch: string): void {
    mend(this.world, between([branch], this.#members));
  }

  get #members(): readonly string[] {
    return this.world.replicas.map(({ name }) => name);
  }

  async visit(client: Client, times = 1): Promise<void> {
    for (let left = times; left > 0; left--) await this.world.until(client.update('add', VISIT));
  }

  async visitsAt(site: string): Promise<unknown> {
    const client = await this.clientAt(site, { consistency: 'causal' });
    const { value } = await this.world.until(client.query('count', VISITS));
    await this.world.until(client.close());
    return value;
  }

  async restart(site: string): Promise<void> {
    await this.world.until(this.world.replica(site).shutDown());
    await this.world.until(this.world.startReplica(site));
  }

  report(site: string): Record<string, unknown> {
    return { ...this.world.replica(site).driver?.report(false) };
  }

  originsAt(site: string): string[] {
    return Object.keys(this.report(site)['valueTS'] ?? {}).filter((each) => !each.startsWith('!'));
  }

  async await(what: string, withinMs: number, isTrue: () => boolean): Promise<void> {
    await this.world.until(this.world.becomes(what, withinMs, isTrue, 50));
  }

  async failureOf(request: Promise<unknown>): Promise<HearsayError> {
    const error: unknown = await this.world.until(
      request.then(
        () => null,
        (thrown: unknown) => thrown,
      ),
    );
    if (!(error instanceof HearsayError)) throw new Error('the request did not fail');
    return error;
  }

  /** Ends all cuts and absences, and expects every site to count so many visits. */
  async expectVisits(count: number): Promise<void> {
    const { world } = this;
    world.network.mendAll();
    for (const host of world.sites) if (!host.isUp) await world.until(host.start());
    await expectRest(world, 30_000);
    for (const { name } of world.sites) expect(await this.visitsAt(name), name).to.equal(count);
    expect(world.halted).to.deep.equal([]);
  }
}
