/** The calls at the sites. Each row has one call at a time, so the later call must win. */

import { HearsayError } from '../../../../src/base/errors.js';
import type { Random } from '../../../../src/base/random.js';
import type { ReplicaHost } from '../../hosts/replica-host.js';
import type { World } from '../../world.js';
import { clientAt, HASTY_MS } from '../site-client.js';
import type { AccountBook, Effect } from './account-book.js';
import { NOTE_VERSION, type Payment, USUAL_CENTS } from './payments-service.js';

const OPEN_ROWS = 4;
/** Separates the write times of two calls. */
const GAP_MS = 20;

export class Counters {
  readonly violations: string[] = [];
  readonly reached = new Set<string>();
  readonly #world: World;
  readonly #book: AccountBook;
  readonly #random: Random;
  /** The rows that take a further call. A call with an unknown outcome closes its row. */
  readonly #open: string[] = [];
  readonly #work: Promise<void>[] = [];
  #rows = 0;

  constructor(world: World, book: AccountBook) {
    this.#world = world;
    this.#book = book;
    this.#random = world.random.child('counters');
  }

  /** Starts a call at most running sites, and waits for none of them. */
  fire(): void {
    for (const site of this.#world.sites)
      if (site.driver !== null && this.#random.chance(2, 3)) this.#work.push(this.#call(site));
  }

  async finish(): Promise<void> {
    await Promise.all(this.#work.splice(0));
  }

  #draw(site: ReplicaHost): { id: string; operation: string } {
    const random = this.#random;
    if (this.#open.length < OPEN_ROWS) return { id: `row-${++this.#rows}`, operation: 'pay' };
    const [id = ''] = this.#open.splice(random.below(this.#open.length), 1);
    const others = [
      ...(site.isBranch ? [] : ['settle']),
      ...(site.service.version < NOTE_VERSION ? ['pay'] : ['annotate', 'annotate']),
    ];
    return { id, operation: random.pick(['pay', 'correct', ...others]) };
  }

  async #call(site: ReplicaHost): Promise<void> {
    const [world, book, random] = [this.#world, this.#book, this.#random];
    const { id, operation } = this.#draw(site);
    const cents = operation === 'pay' && random.chance(1, 4) ? undefined : 1 + random.below(9999);
    const given = operation === 'annotate' ? { note: `note ${cents}` } : cents ? { cents } : {};
    let effect: Effect = 'note' in given ? given : { cents: cents ?? USUAL_CENTS };
    const { version } = site.service;
    book.begin(id, effect);
    world.note(`${operation} ${id} ${JSON.stringify(given)} begins at ${site.name}`);
    const host = clientAt(world, [site.name], HASTY_MS);
    const answer = await host.client.update(operation, { id, ...given }).catch(asError);
    const error = answer instanceof HearsayError ? answer : null;
    host.vanish();
    // A put resets only the columns that its build knows.
    if (operation === 'pay' && site.service.version >= NOTE_VERSION)
      effect = { ...effect, note: '', mayKeepNote: version < NOTE_VERSION };
    else if (operation === 'pay' && error === null && book.hasNote(id))
      this.reached.add('a put that lacks a filled column');
    if (error?.definite !== true) book.end(id, effect, error === null);
    // A fresh answer may lack an update that has reported one copy.
    const isCopied = !site.isBranch && 'copies' in answer && answer.copies > 1;
    if (error === null) await this.#look(isCopied && operation !== 'annotate' ? [id] : []);
    await world.pause(GAP_MS);
    if (error === null || error.definite) this.#open.push(id);
  }

  /** A fresh answer of any member must have the amounts that a member has just set. */
  async #look(changed: string[]): Promise<void> {
    const site = this.#random.pick(this.#world.sites);
    if (site.driver === null) return;
    const host = clientAt(this.#world, [site.name], HASTY_MS);
    const answer = await host.client.query('list', {}).catch(asError);
    host.vanish();
    if (answer instanceof HearsayError) return;
    const rows = answer.value as Payment[];
    this.violations.push(...this.#book.misread(site.name, rows));
    const amounts = rows.map(({ id, cents }) => ({ id, cents }));
    if (answer.guarantee === 'fresh' && !site.isBranch)
      this.violations.push(...this.#book.wrong(site.name, amounts, changed));
  }
}

function asError(error: unknown): HearsayError {
  if (error instanceof HearsayError) return error;
  throw error;
}
