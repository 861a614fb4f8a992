/** The clients of a run: a till at each site, a till that moves among the members, and senders of prepared updates. */

import type { Random } from '../../../src/base/random.js';
import type { PreparedUpdate } from '../../../src/client/api.js';
import type { ClientHost } from '../hosts/client-host.js';
import type { World } from '../world.js';
import type { Clerks } from './clerks.js';
import { type Call, isRefusalOfSeat, type Ledger } from './ledger.js';
import { clientAt, HASTY_MS, ITEMS, PATIENT_MS } from './site-client.js';
import { USUAL_SIZE } from './till-service.js';

const FORCED = ['book', 'reserve'] as const;
/** The prepared calls that are sent once more at the end. */
const LAST_RETRIES = 6;

interface Till {
  readonly host: ClientHost;
  readonly sites: readonly string[];
  work: Promise<void> | null;
  lastSale?: string;
}

export class Callers {
  /** The sites that are down for long. Nobody calls them. */
  readonly #closed = new Set<string>();
  readonly #world: World;
  readonly #ledger: Ledger;
  readonly #clerks: Clerks;
  readonly #random: Random;
  readonly #hasForced: boolean;
  readonly #members: readonly string[];
  /** With few seats, a unique index meets duplicates. */
  readonly #seats: number;
  readonly #tills: readonly Till[];
  readonly #prepared: { readonly call: Call; readonly update: PreparedUpdate }[] = [];
  readonly #work: Promise<unknown>[] = [];

  constructor(world: World, ledger: Ledger, clerks: Clerks, hasForced: boolean) {
    this.#world = world;
    this.#ledger = ledger;
    this.#clerks = clerks;
    this.#hasForced = hasForced;
    this.#random = world.random.child('callers');
    this.#seats = this.#random.pick([10, 60, 1000]);
    this.#members = world.replicas.map(({ name }) => name);
    this.#tills = [...world.sites.map(({ name }) => [name]), this.#members].map((sites) =>
      this.#newTill(sites, PATIENT_MS),
    );
  }

  /** Starts some calls and retries, and waits for none of them. */
  fire(): void {
    const random = this.#random;
    for (const till of this.#tills)
      if (
        till.work === null &&
        !till.sites.every((site) => this.#closed.has(site)) &&
        random.chance(1, 2)
      )
        this.#work.push((till.work = this.#update(till)));
    this.#work.push(...this.#clerks.fire(this.#openSites));
    if (random.chance(1, 3)) this.#work.push(this.#prepare());
    if (this.#prepared.length === 0 || !random.chance(1, 3)) return;
    const { call, update } = random.pick(this.#prepared.slice(-3));
    this.#work.push(this.#send(call, update, random.pick(this.#openSites)));
  }

  get #openSites(): string[] {
    return this.#world.sites.flatMap(({ name }) => (this.#closed.has(name) ? [] : name));
  }

  /** Resolves once the till of this site has ended its last call. */
  async close(site: string): Promise<void> {
    this.#closed.add(site);
    await this.#tills.find(({ sites }) => sites.join() === site)?.work;
  }

  reopen(site: string): void {
    this.#closed.delete(site);
  }

  /** Describes each open site that fails a call at its first attempt. Call this between faults. */
  async expectProgress(includesForced: boolean): Promise<string[]> {
    const calls = this.#openSites.flatMap((site) => [
      this.expectCallAt(site),
      ...(includesForced && this.#hasForced && this.#members.includes(site)
        ? [this.expectCallAt(site, this.#random.pick(FORCED))]
        : []),
    ]);
    return (await Promise.all(calls)).flat();
  }

  async finish(): Promise<void> {
    await Promise.all(this.#work);
    await this.#clerks.replaceUndoneFrontend();
  }

  /** Describes the failure if this site does not answer a call. */
  async expectCallAt(site: string, operation: Call['operation'] = 'sell'): Promise<string[]> {
    const { call, args } = this.#newCall(operation, USUAL_SIZE, false);
    const { host, sites } = this.#newTill([site], 15_000);
    const error = await this.#ledger.attempt(call, sites, host.client.update(operation, args));
    host.vanish();
    return error === null || isRefusalOfSeat(error)
      ? []
      : [`STOPPED: ${site} does not ${operation}: ${error.message}`];
  }

  /** Repeats calls that all sites have executed. An error would invite the caller to make a second call. */
  async expectRetries(isExecuted: (call: Call) => boolean): Promise<string[]> {
    const violations: string[] = [];
    const executed = this.#prepared.filter(({ call }) => isExecuted(call));
    for (const { call, update } of executed.slice(0, LAST_RETRIES)) {
      // The cluster knows this call, so a further build excuses no second body.
      const retry = { ...call, builds: new Set(call.builds) };
      const error = await this.#send(retry, update, this.#random.pick(this.#members), PATIENT_MS);
      if (error !== null)
        violations.push(`RETRY: ${call.id} took effect, and its retry fails: ${error.message}`);
    }
    return [...violations, ...(await this.#clerks.expectRetries(isExecuted))];
  }

  async #update(till: Till): Promise<void> {
    const { call, args } = this.#drawCall(till.sites, true);
    const given = {
      ...args,
      ...(call.operation === 'reserve' && till.lastSale && { after: till.lastSale }),
    };
    const error = await this.#ledger.attempt(
      call,
      till.sites,
      till.host.client.update(call.operation, given),
    );
    if (error === null && call.operation === 'sell') till.lastSale = call.id;
    till.work = null;
  }

  async #prepare(): Promise<void> {
    const name = this.#random.pick(this.#openSites);
    const { host, sites } = this.#newTill([name], HASTY_MS);
    const { call, args } = this.#drawCall(sites, false);
    const sending = host.client.ready().then(async () => {
      const update = await host.client.prepare(call.operation, args);
      this.#prepared.push({ call, update });
      return host.client.send(update);
    });
    await this.#ledger.attempt(call, sites, sending);
    host.vanish();
  }

  async #send(
    call: Call,
    update: PreparedUpdate,
    site: string,
    timeoutMs = HASTY_MS,
  ): Promise<Error | null> {
    const { host, sites } = this.#newTill([site], timeoutMs);
    const sending = host.client.ready().then(() => host.client.send(update));
    const error = await this.#ledger.attempt(call, sites, sending);
    host.vanish();
    return error;
  }

  #drawCall(sites: readonly string[], isPatient: boolean) {
    const random = this.#random;
    const mayBook = this.#hasForced && sites.every((site) => this.#members.includes(site));
    const isForced = mayBook && random.chance(1, 3);
    const operation = isForced ? random.pick(FORCED) : 'sell';
    return this.#newCall(operation, USUAL_SIZE + random.pick([0, 0, 0, 0, 0, 1, 1, 2]), isPatient);
  }

  #newCall(operation: Call['operation'], size: number, isPatient: boolean) {
    const item = this.#random.pick(ITEMS);
    const isOrdinary = isPatient && size === USUAL_SIZE;
    const call = this.#ledger.begin({ operation, item, isOrdinary });
    const { id } = call;
    this.#world.note(`${id} begins, with size ${size}`);
    const seat = this.#random.below(this.#seats);
    return { call, args: { call: id, item, seat, size, parcels: [{ colour: 'red' }] } };
  }

  #newTill(sites: readonly string[], timeoutMs: number): Till {
    return { host: clientAt(this.#world, sites, timeoutMs), sites, work: null };
  }
}
