/** The callers of the back office. They charge fees at any site, and repeat keys over HTTP at random front ends. */

import { assert } from '../../../src/base/assert.js';
import { type ErrorCode, HearsayError } from '../../../src/base/errors.js';
import type { Random } from '../../../src/base/random.js';
import type { PreparedUpdate } from '../../../src/client/api.js';
import type { Service } from '../../../src/engine/service/define.js';
import { Api } from '../../../src/server/http/api.js';
import type { World } from '../world.js';
import {
  CENTS_PER_EURO,
  MOST_EUROS,
  STOCK_CENTS,
  STOCK_UPDATES,
  USUAL_EUROS,
} from './back-office.js';
import type { EditName } from './edits.js';
import { type Call, type Ledger } from './ledger.js';
import { clientAt, HASTY_MS, ITEMS, PATIENT_MS, USER } from './site-client.js';

const FEES = [undefined, undefined, USUAL_EUROS + 2, MOST_EUROS + 1];
/** The keys that are sent once more at the end. */
const LAST_RETRIES = 4;

interface Keyed {
  readonly call: Call;
  readonly update: PreparedUpdate;
}

interface HttpResult {
  readonly result: unknown;
  readonly error?: { code: ErrorCode; message: string; definite: boolean };
}

export class Clerks {
  /** The rare situations that this run has reached. */
  readonly reached = new Set<string>();
  readonly #world: World;
  readonly #ledger: Ledger;
  readonly #random: Random;
  readonly #edits: readonly EditName[];
  readonly #keyed: Keyed[] = [];
  #restart: Promise<void> | null = null;

  /** A clerk calls only the updates that one of the run's `edits` changes. */
  constructor(world: World, ledger: Ledger, edits: readonly EditName[]) {
    this.#world = world;
    this.#ledger = ledger;
    this.#random = world.random.child('clerks');
    this.#edits = edits;
  }

  /** Starts some calls and retries at these sites. */
  fire(sites: readonly string[]): Promise<unknown>[] {
    const random = this.#random;
    const work: Promise<unknown>[] = [];
    if (this.#edits.includes('moved-conversion') && random.chance(1, 2))
      work.push(this.#charge(random.pick(sites)));
    if (!this.#edits.includes('ordering')) return work;
    if (this.#restart === null && random.chance(1, 8))
      work.push((this.#restart = this.#restartLike(random.pick(sites))));
    const frontends = [...sites, ...this.#world.frontends.map(({ name }) => name)];
    if (random.chance(1, 2)) work.push(this.#prepare(random.pick(frontends)));
    if (this.#keyed.length > 0 && random.chance(1, 2))
      work.push(this.#post(random.pick(this.#keyed.slice(-4)), random.pick(frontends), HASTY_MS));
    return work;
  }

  /** Members reject a front end whose undone version they have reused, so that front end needs their build (rule N15). */
  async replaceUndoneFrontend(): Promise<void> {
    const { frontends, replicas } = this.#world;
    const member = replicas.find(({ service: { version, schemaHash } }) =>
      frontends.some(
        ({ service }) => service.version === version && service.schemaHash !== schemaHash,
      ),
    );
    if (member !== undefined) await this.#restartLike(member.name);
  }

  /** Repeats keys that all sites have executed, and describes each retry that fails. */
  async expectRetries(isExecuted: (call: Call) => boolean): Promise<string[]> {
    const violations: string[] = [];
    const executed = this.#keyed.filter(({ call }) => isExecuted(call));
    for (const { call, update } of executed.slice(0, LAST_RETRIES)) {
      // The cluster knows this call, so a further build excuses no second body.
      const retry = { call: { ...call, builds: new Set(call.builds) }, update };
      const error = await this.#post(
        retry,
        this.#random.pick(this.#world.replicas).name,
        PATIENT_MS,
      );
      if (error !== null)
        violations.push(`RETRY: ${call.id} took effect, and its retry fails: ${error.message}`);
    }
    return violations;
  }

  /** Gives the separate front end the build of a site. So that front end is sometimes ahead of the members, and often behind. */
  async #restartLike(site: string): Promise<void> {
    for (const host of this.#world.frontends) {
      await host.shutDown();
      host.service = this.#serviceAt(site);
      this.#ledger.onStart(host.name, this.#ledger.buildAt(site));
      await host.start();
    }
    this.#restart = null;
  }

  #serviceAt(site: string): Service {
    const { sites, frontends } = this.#world;
    const host = [...sites, ...frontends].find(({ name }) => name === site);
    assert(host !== undefined, `${site} is no process`);
    return host.service;
  }

  async #charge(site: string): Promise<void> {
    const [fee, item] = [this.#random.pick(FEES), this.#random.pick(ITEMS)];
    const cents = (fee ?? USUAL_EUROS) * CENTS_PER_EURO;
    const call = this.#ledger.begin({ operation: 'charge', item, cents, isOrdinary: false });
    const primary = this.#world.replicas.find(
      ({ driver }) => driver?.report(false).role === 'primary',
    );
    const isDisputed = this.#differ('moved-conversion', site, primary?.name ?? site);
    const host = clientAt(this.#world, [site], HASTY_MS);
    const sending = host.client.update('charge', { call: call.id, item, ...(fee && { fee }) });
    if ((await this.#ledger.attempt(call, [site], sending)) === null && isDisputed)
      this.reached.add(
        `a ${fee ? 'given' : 'default'} fee that front end and primary convert differently`,
      );
    host.vanish();
  }

  async #prepare(site: string): Promise<void> {
    const [operation, item] = [this.#random.pick(STOCK_UPDATES), this.#random.pick(ITEMS)];
    const call = this.#ledger.begin({ operation, item, cents: STOCK_CENTS, isOrdinary: false });
    const host = clientAt(this.#world, [site], HASTY_MS);
    const update = await host.client
      .ready()
      .then(() => host.client.prepare(operation, { call: call.id, item }))
      .catch((error: unknown) => {
        if (!(error instanceof HearsayError)) throw error;
      });
    host.vanish();
    if (update === undefined) return;
    this.#keyed.push({ call, update });
    await this.#post({ call, update }, site, HASTY_MS);
  }

  #post({ call, update }: Keyed, site: string, timeoutMs: number): Promise<HearsayError | null> {
    const attempt = this.#ledger.attempt(call, [site], this.#answerTo(update, site, timeoutMs));
    if (this.#world.replicas.some(({ name }) => this.#differ('ordering', site, name)))
      this.reached.add('a key at a front end whose ordering a member lacks');
    if (new Set([...call.builds].map((build) => build.has('ordering'))).size > 1)
      this.reached.add('a key that is retried under the other ordering');
    return attempt;
  }

  async #answerTo(
    { operation, key, args }: PreparedUpdate,
    site: string,
    timeoutMs: number,
  ): Promise<HttpResult> {
    const { scheduler, allFrontends } = this.#world;
    const frontend = allFrontends.find(({ name }) => name === site)?.driver?.here;
    if (frontend === undefined)
      throw new HearsayError('UNAVAILABLE', `${site} is down`, { definite: true });
    const api = new Api({
      service: this.#serviceAt(site),
      scheduler,
      random: this.#random,
      frontend,
    });
    const answering = api.answer({
      ...{ method: 'POST', path: `/v1/update/${operation}`, objection: null },
      query: `user=${USER}&timeoutMs=${timeoutMs}`,
      headers: { 'idempotency-key': key },
      signal: new AbortController().signal,
      readBody: async () => new TextEncoder().encode(JSON.stringify(args)),
      accepted: () => true,
    });
    // A killed front end does not answer.
    const answer = await Promise.race([answering, this.#world.pause(2 * timeoutMs)]);
    if (!answer) throw new HearsayError('UNAVAILABLE', `${site} is silent`, { definite: false });
    const { error, result } = JSON.parse(answer.body) as HttpResult;
    if (error) throw new HearsayError(error.code, error.message, { definite: error.definite });
    return { result };
  }

  #differ(edit: EditName, one: string, other: string): boolean {
    return this.#ledger.buildAt(one).has(edit) !== this.#ledger.buildAt(other).has(edit);
  }
}
