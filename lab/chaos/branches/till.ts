/** A client that moves between the sites. It retries each update until a site acknowledges it, so the ledger is certain. */

import { HearsayError } from '../../../src/base/errors.js';
import type { Random } from '../../../src/base/random.js';
import type { Client, PreparedUpdate, UpdateOptions } from '../../../src/client/api.js';
import { connect } from '../../../src/client/connect.js';
import { OPEN } from '../conditions.js';
import { Proxy } from '../proxy.js';
import { type Books, flawsOf, type Marks, marksOf } from './books.js';
import type { BranchCluster } from './cluster.js';
import { BRANCHES, CLIENT_PORT, SITES } from './network.js';
import type { TillRow } from './shop-service.js';

/** The longest pause between two requests. */
const THINK_MS = 600;
const TIMEOUT_MS = 8000;
const PASSING_ERRORS = ['UNAVAILABLE', 'TIMEOUT', 'OVERLOADED'];

export const REQUEST_KINDS = {
  alone: 'updates that a branch acknowledged alone',
  copied: 'causal updates with two copies at a branch',
  forced: 'forced updates at a branch',
  atMember: 'updates at a voting member',
  cancelled: 'removed rows',
  repeated: 'updates that two sites acknowledged',
  read: 'causal reads',
  fresh: 'fresh reads',
  moved: 'moves of a session',
};

export interface TillInit {
  readonly name: string;
  readonly cluster: BranchCluster;
  readonly books: Books;
  readonly random: Random;
  readonly isOver: () => boolean;
  /** Ends the retries. */
  readonly signal: AbortSignal;
  readonly pause: (ms: number) => Promise<void>;
  readonly note: (what: string) => void;
  readonly onProblem: (problem: string) => void;
}

/** Resolves with null after an error that a fault explains. */
export const unlessDisturbed = <Result>(request: Promise<Result>): Promise<Result | null> =>
  request.catch((error: unknown) => {
    if (error instanceof HearsayError && PASSING_ERRORS.includes(error.code)) return null;
    throw error;
  });

export class Till {
  readonly name: string;
  readonly #init: TillInit;
  readonly #openSales: string[] = [];
  /** Leads each connection to a random site. A client with a list of sites would stay at the fastest. */
  #proxy: Proxy | null = null;
  #dialled: string | null = null;
  #last = 0;
  #seen: Marks = {};
  /** The site that answered last. */
  #site: string | null = null;

  constructor(init: TillInit) {
    this.#init = init;
    this.name = init.name;
  }

  async play(): Promise<void> {
    const { cluster, random, isOver, pause } = this.#init;
    const proxy = await Proxy.listen(() => {
      this.#dialled = random.pick(SITES);
      return { host: cluster.network.hostOf(this.#dialled), port: CLIENT_PORT };
    });
    this.#proxy = proxy;
    let client: Client | null = null;
    try {
      while (!isOver()) {
        client ??= await this.#connect(proxy.address);
        if (client === null) continue;
        if (random.chance(1, 20)) this.move();
        await (random.chance(1, 2) ? this.#write(client) : this.#read(client));
        await pause(random.below(THINK_MS));
      }
    } finally {
      await client?.close();
      await proxy.close();
    }
  }

  /** Breaks the connection, so the session continues at another site. Returns false if there was none. */
  move(): boolean {
    return (this.#proxy?.reset() ?? 0) > 0;
  }

  /** Drops or passes the answers to this till. */
  setAnswers(passage: 'open' | 'swallowed'): void {
    this.#proxy?.set('back', { ...OPEN, passage });
  }

  /** The number of acknowledged updates. */
  get updates(): number {
    return this.#last;
  }

  async #connect(url: string): Promise<Client | null> {
    const token = await this.#init.cluster.keys.tokenOf(this.name);
    return unlessDisturbed(connect(url, { token, timeoutMs: TIMEOUT_MS }));
  }

  async #read(client: Client): Promise<void> {
    const { random, books, onProblem } = this.#init;
    const consistency = random.pick(['auto', 'causal', 'fresh'] as const);
    const copied = { ...books.copied };
    const answer = await unlessDisturbed(client.query('tills', {}, { consistency }));
    if (answer === null) return void this.move();
    const rows = answer.value as TillRow[];
    const isFresh = consistency === 'fresh' || answer.guarantee === 'fresh';
    const flaws = flawsOf(rows, {
      'read your writes': { [this.name]: this.#last },
      'monotonic reads': this.#seen,
      fresh: isFresh ? copied : {},
    });
    for (const flaw of flaws) onProblem(`${this.name} reads at ${this.#dialled}: ${flaw}`);
    this.#seen = marksOf(rows);
    this.#count(isFresh ? 'fresh' : 'read');
  }

  async #write(client: Client): Promise<void> {
    const { random, books } = this.#init;
    const sales = this.#openSales;
    const last = this.#last + 1;
    const [cancelled] = random.chance(1, 4) ? sales.splice(random.below(sales.length || 1), 1) : [];
    const sale = cancelled ?? `${this.name}/${last}`;
    if (cancelled === undefined) sales.push(sale);
    const operation =
      cancelled === undefined ? (random.chance(1, 8) ? 'charge' : 'sell') : 'cancel';
    const seen = JSON.stringify(this.#seen);
    const args = { till: this.name, sale, last, open: sales.length, seen };
    const update = await this.#retry(() => client.prepare(operation, args));
    const options: UpdateOptions = random.chance(1, 8) ? { minCopies: 2 } : {};
    const [{ copies }] = await Promise.all([
      this.#retry(() => client.send(update, options)).then((result) => {
        if (!BRANCHES.includes(this.#dialled ?? '')) this.#count('atMember');
        else if (operation === 'charge') this.#count('forced');
        else this.#count(result.copies === 1 ? 'alone' : 'copied');
        return result;
      }),
      random.chance(1, 8) ? this.#repeatElsewhere(update) : null,
    ]);
    this.#last = last;
    if (copies >= 2) books.copied[this.name] = last;
    if (cancelled === undefined) {
      books.ledger.record({ kind: 'add', name: sale, fields: { runs: 1 } }, true);
    } else {
      books.ledger.record({ kind: 'remove', name: sale }, true);
      this.#count('cancelled');
    }
    books.ledger.record({ kind: 'add', name: this.name, fields: { updates: last } }, true);
  }

  /** Sends an update to a second site at the same time, as an impatient program would. */
  async #repeatElsewhere(update: PreparedUpdate): Promise<void> {
    const { cluster, random, books } = this.#init;
    const site = random.pick(SITES.filter((each) => each !== this.#dialled));
    const client = await this.#connect(cluster.urlOf(site));
    if (client === null) return;
    try {
      if ((await unlessDisturbed(client.send(update))) !== null)
        books.count(REQUEST_KINDS.repeated);
    } finally {
      await client.close();
    }
  }

  async #retry<Result>(request: () => Promise<Result>): Promise<Result> {
    for (;;) {
      this.#init.signal.throwIfAborted();
      const result = await unlessDisturbed(request());
      if (result !== null) return result;
      this.move();
    }
  }

  #count(kind: keyof typeof REQUEST_KINDS): void {
    const { books } = this.#init;
    books.count(REQUEST_KINDS[kind]);
    if (this.#site === this.#dialled) return;
    if (this.#site !== null) books.count(REQUEST_KINDS.moved);
    this.#init.note(`${this.name} is served by ${this.#dialled} after ${this.#last} updates`);
    this.#site = this.#dialled;
  }
}
