/** Clients that race at the tills of several homes, and repeat their calls at other sites. The oracle judges what they get. */

import { HearsayError } from '../../../src/base/errors.js';
import { type MemberId, nameOf } from '../../../src/base/ids.js';
import type { Random } from '../../../src/base/random.js';
import type { Client, PreparedUpdate, UpdateResult } from '../../../src/client/api.js';
import type { Database } from '../../../src/platform/ports/database.js';
import type { Exemption } from '../../check/exemptions.js';
import type { SimulatedScene } from '../scene.js';
import type { World } from '../world.js';
import type { Call, DiskFate, HomeOracle } from './home-oracle.js';
import { type Ring, RINGS, type Slip, slipsIn } from './till-service.js';

/** No branch ever has this name. */
const WEB = 'web';
const OFFICE = 'office';
/** Bounds the cost of a run with a long overtime. */
const ROUNDS = 100;
const ROUND_MS = { load: 150, overtime: 500 };
const COUNTS = [3, 1, -1, -1, -2, -2];
const RETRIES_AT_REST = 6;
/** A clock that is this far off can expire a result. */
const EXPIRING_SKEW_MS = 12 * 3_600_000;

interface Job {
  readonly call: Call;
  readonly prepared: PreparedUpdate;
}

export class Cashiers {
  readonly #world: World;
  readonly #oracle: HomeOracle;
  readonly #random: Random;
  readonly #clients = new Map<string, Client>();
  readonly #homes = new Set([WEB]);
  readonly #jobs: Job[] = [];
  /** The calls that have failed at rest. */
  readonly #failures: { call: Call; isRetry: boolean; words: string }[] = [];
  #tags = 0;
  #isAtRest = false;

  constructor(world: World, oracle: HomeOracle, random: Random) {
    this.#world = world;
    this.#oracle = oracle;
    this.#random = random;
  }

  async play(isOvertime: () => boolean, isOver: () => boolean): Promise<void> {
    const random = this.#random;
    const open: Promise<unknown>[] = [];
    for (let round = 0; round < ROUNDS && !isOver(); round++) {
      const home = this.#drawHome();
      for (let left = 1 + random.below(3); left > 0; left--)
        open.push(this.#ring(home, this.#siteFor(home)));
      if (this.#jobs.length > 0 && random.chance(1, 3)) {
        const job = random.pick(this.#jobs.slice(-8));
        open.push(
          this.#repeat(job, random.chance(1, 2) ? this.#siteOf(job.call.home) : this.#anySite()),
        );
      }
      await this.#world.pause(random.below(2 * ROUND_MS[isOvertime() ? 'overtime' : 'load']));
    }
    await Promise.all(open);
    await this.#closeClients();
  }

  /** The cluster must be at rest, so every home decides, and every site knows every decision. */
  async playAtRest(): Promise<void> {
    this.#isAtRest = true;
    const decided = this.#jobs.filter(({ call }) => call.decisions.length > 0);
    for (let left = Math.min(RETRIES_AT_REST, decided.length); left > 0; left--)
      await this.#repeat(this.#random.pick(decided), this.#anySite());
    for (const home of this.#homes) await this.#ring(home, this.#siteOf(home));
    await this.#closeClients();
  }

  /** All replicas must have the same updates. */
  finish(scene: SimulatedScene): { problems: string[]; exemptions: Exemption[] } {
    const world = this.#world;
    const db = world.replicas[0]?.database as Database;
    const problems: string[] = [];
    const exemptions: Exemption[] = [];
    for (const home of this.#homes) {
      const fate = this.#fateOf(home, scene);
      problems.push(...this.#oracle.finish(home, fate, db));
      // The retry of a lost decision is a new call, which only its home accepts.
      for (const { call, isRetry, words } of this.#failures)
        if (call.home === home && (!isRetry || fate === 'intact')) problems.push(words);
      if (fate !== 'intact') exemptions.push(fate === 'lost' ? 'lost disk' : 'doubted home');
      const numbers = slipsIn(db, home).map(({ number }) => number);
      if (new Set(numbers).size === numbers.length) continue;
      world.features.add('repeated numbers of a home');
      if (!world.said.some((line) => line.includes(`the numbers of the home ${home} may repeat`)))
        problems.push(`homes: at ${home}, numbers repeat, and no process has reported that`);
    }
    return { problems, exemptions };
  }

  #fateOf(home: string, { lostDisks, doubtedDisks }: SimulatedScene): DiskFate {
    const isOwn = (id: MemberId): boolean => nameOf(id) === home;
    if ([...doubtedDisks].some(isOwn)) return 'doubted';
    // A retry may have given a lost decision a second record.
    const hasLost = this.#world
      .discardedRecords()
      .filter(({ creator, isGone }) => isOwn(creator) && (isGone || lostDisks.has(creator)))
      .some(({ update }) => this.#oracle.isOfCashier(update));
    return hasLost && lostDisks.size > 0 ? 'lost' : 'intact';
  }

  /** The office runs the next branch's home until that branch joins, and a former branch's home afterwards. */
  #drawHome(): string {
    const { branches, machines } = this.#world;
    const all = [...machines.values()].filter(
      (host) => host.isBranch && host.name === host.replica,
    );
    const others = [WEB, `br-${all.length + 1}`, ...all.map(({ name }) => name)];
    const atBranch = branches.length > 0 && this.#random.chance(3, 4);
    const home = atBranch ? this.#random.pick(branches).name : this.#random.pick(others);
    this.#homes.add(home);
    return home;
  }

  #siteOf(home: string): string {
    return this.#world.branches.some(({ name }) => name === home) ? home : OFFICE;
  }

  #anySite(): string {
    return this.#random.pick([OFFICE, ...this.#world.branches.map(({ name }) => name)]);
  }

  #siteFor(home: string): string {
    return this.#random.chance(1, 6) ? this.#anySite() : this.#siteOf(home);
  }

  /** The client of a branch reaches only that branch, as a till without a link does. */
  #clientAt(site: string): Client {
    const known = this.#clients.get(site);
    if (known !== undefined) return known;
    const world = this.#world;
    const options = { user: '1', pipeline: true, timeoutMs: this.#isAtRest ? 20_000 : 3000 };
    const label = `till-${site}-${this.#isAtRest ? 'late' : 'early'}`;
    const { client } =
      site === OFFICE
        ? world.newClient(world.officeFrontends, options, label)
        : world.newClient([site], options, label, (inner) => ({
            listen: (init) => inner.listen(init),
            dial: (address) =>
              address.startsWith(`${site}:`)
                ? inner.dial(address)
                : Promise.reject(new Error('out of reach')),
          }));
    this.#clients.set(site, client);
    return client;
  }

  async #closeClients(): Promise<void> {
    for (const client of this.#clients.values()) await client.close();
    this.#clients.clear();
  }

  async #ring(home: string, site: string): Promise<void> {
    const [random, client] = [this.#random, this.#clientAt(site)];
    const ring: Ring = { home, tag: `ring-${++this.#tags}`, count: random.pick(COUNTS) };
    const known = RINGS.filter((name) => this.#world.service.orderingOf(name) !== undefined);
    const operation = this.#isAtRest ? (known[0] as string) : random.pick(known);
    const call = this.#oracle.begin(ring);
    const options = site !== OFFICE && random.chance(1, 6) ? ({ minCopies: 2 } as const) : {};
    if (this.#isAtRest || random.chance(1, 2)) {
      const failure = await this.#judge(call, site, client.update(operation, ring, options));
      call.hasFailed = failure?.definite === true;
      if (failure !== null && this.#isAtRest) this.#blame(call, site, failure, false);
      return;
    }
    const prepared = await client.prepare(operation, ring).catch(asError);
    if (prepared instanceof HearsayError) return;
    this.#jobs.push({ call, prepared });
    await this.#judge(call, site, client.send(prepared, options));
  }

  async #repeat({ call, prepared }: Job, site: string): Promise<void> {
    const client = this.#clientAt(site);
    // A prepared update fails at once while its front end reaches no replica.
    if (this.#isAtRest) await client.query('marks', { prefix: '-', padding: 0 }).catch(asError);
    const wasDecided = call.decisions.length > 0;
    const failure = await this.#judge(call, site, client.send(prepared));
    if (failure === null && wasDecided && site !== this.#siteOf(call.home))
      this.#world.features.add('retries away from home');
    const mayExpire = failure?.code === 'EXPIRED' && this.#world.clockSkewMs > EXPIRING_SKEW_MS;
    if (failure !== null && this.#isAtRest && !mayExpire) this.#blame(call, site, failure, true);
  }

  #blame(call: Call, site: string, { code, message }: HearsayError, isRetry: boolean): void {
    const words = `homes: at ${call.home}, ${call.tag} has met ${code} from ${site} at rest: ${message}`;
    this.#failures.push({ call, isRetry, words });
  }

  /** Returns the error, unless it is a refusal. */
  async #judge(
    call: Call,
    site: string,
    sent: Promise<UpdateResult>,
  ): Promise<HearsayError | null> {
    const ending = await sent.catch(asError);
    const isError = ending instanceof HearsayError;
    if (isError && ending.code !== 'REFUSED') return ending;
    if (isError) this.#oracle.onAnswer(call, ending.message, false);
    else this.#oracle.onAnswer(call, ending.result as Slip, ending.copies > 1);
    if (this.#isAtRest) return null;
    this.#world.features.add('homes');
    if (!isError && site === call.home && ending.copies === 1)
      this.#world.features.add('homes at branches');
    return null;
  }
}

function asError(error: unknown): HearsayError {
  if (error instanceof HearsayError) return error;
  throw error;
}
