/** Clients that fill and remove the same few folders. No forced table may have an orphan, and each other orphan must be reported (rule N20). */

import { HearsayError } from '../../../src/base/errors.js';
import type { Random } from '../../../src/base/random.js';
import type { Client } from '../../../src/client/api.js';
import type { ReplicaHost } from '../hosts/replica-host.js';
import type { World } from '../world.js';
import {
  type Filing,
  type FilingName,
  isForcedTable,
  orphansIn,
  PRESENT_DAYS,
} from './folders-service.js';

const ROUND_MS = 200;
const UNDER_FAULTS = { user: '1', timeoutMs: 3000 };
const FOLDERS = ['a', 'b', 'c'];
const NEVER_MADE = 'z';
const OPERATIONS: readonly FilingName[] = [
  ...(['makeFolder', 'makeFolder', 'addComment', 'addComment', 'addReply', 'addReply'] as const),
  ...(['addSheet', 'pinFolder', 'dropFolder', 'dropComment'] as const),
];
const LAST_RACES = 4;
const REPORT_MS = 10_000;
const POLL_MS = 250;

export class Archivists {
  readonly #world: World;
  readonly #random: Random;
  readonly #problems: string[] = [];
  #tags = 0;
  #lastComment: Filing | null = null;

  constructor(world: World, random: Random) {
    this.#world = world;
    this.#random = random;
  }

  async play(isOver: () => boolean): Promise<void> {
    const world = this.#world;
    const clientOf = (name: string): Client => world.newClient([], UNDER_FAULTS, name).client;
    const clients = [clientOf('archivist-1'), clientOf('archivist-2')] as const;
    while (!isOver()) {
      if (this.#random.chance(1, 8)) await this.#race(...clients);
      else await Promise.all(clients.map((client) => this.#takeStep(client)));
      await world.pause(this.#random.below(ROUND_MS));
    }
    for (const client of clients) await client.close();
  }

  /** The cluster must be at rest, so a cascade must also find the child of another session. */
  async playAtRest(): Promise<void> {
    const world = this.#world;
    const clientAt = (name: string): Client =>
      world.newClient([this.#random.pick(world.officeFrontends)], { user: '1' }, name).client;
    const [owner, guest] = [clientAt('folder-owner'), clientAt('folder-guest')];
    const filing = { folder: 'last', tag: 'last', about: null };
    const expectComment = async (after: string, days?: number): Promise<void> => {
      const { value } = await guest.query('commentDays', filing);
      if ((value as { days: number } | null)?.days !== days)
        this.#report(`after ${after}, the last comment is ${JSON.stringify(value)}`);
    };
    try {
      await owner.update('makeFolder', filing);
      await guest.update('addComment', filing);
      await expectComment('its update', PRESENT_DAYS);
      await owner.update('dropFolder', filing);
      await expectComment('the cascade');
    } catch (error) {
      this.#report(`a call at rest has failed: ${asError(error).message}`);
    }
    for (const operation of ['addComment', 'addSheet']) {
      const ending = await guest.update(operation, filing).catch(asError);
      if (!(ending instanceof HearsayError))
        this.#report(`${operation} was done in a removed folder`);
    }
    for (let left = LAST_RACES; left > 0; left--) await this.#race(owner, guest);
    for (const client of [owner, guest]) await client.close();
  }

  /** Returns the broken promises. All replicas must have the same updates. */
  async finish(): Promise<readonly string[]> {
    for (const site of this.#world.sites) await this.#expectReport(site);
    return this.#problems;
  }

  async #takeStep(client: Client): Promise<void> {
    const operation = this.#random.pick(OPERATIONS);
    const filing = this.#drawFiling(operation);
    const ending = await client.update(operation, filing).catch(asError);
    const lacksParent = [filing.folder, filing.about].includes(NEVER_MADE);
    if (ending instanceof HearsayError) {
      if (lacksParent && ending.code === 'REFUSED') this.#world.features.add('missing parents');
      return;
    }
    if (lacksParent) this.#report(`${operation} ${filing.tag} was done without its parent`);
    if (operation === 'addComment') this.#lastComment = filing;
    if (operation !== 'dropFolder') return;
    this.#world.features.add('cascades');
    const answer = await client.query('orphans').catch(asError);
    if (!(answer instanceof HearsayError))
      this.#expectNoForced('a query', answer.value as [string, number][]);
  }

  /** Lets a reply cross the removal of its comment, in a folder that stays. Random steps would rarely leave an orphan to the end. */
  async #race(author: Client, guest: Client): Promise<void> {
    const comment = { folder: 'kept', tag: `filing-${++this.#tags}`, about: null };
    const reply = { ...comment, about: comment.tag };
    await author.update('makeFolder', comment).catch(asError);
    await author.update('addComment', comment).catch(asError);
    await guest.query('commentDays', comment).catch(asError);
    await Promise.all([
      author.update('dropComment', reply).catch(asError),
      guest.update('addReply', reply).catch(asError),
    ]);
  }

  #drawFiling(operation: FilingName): Filing {
    const random = this.#random;
    const tag = `filing-${++this.#tags}`;
    const folder = random.pick(FOLDERS);
    const parent = random.chance(1, 8) ? NEVER_MADE : random.pick(FOLDERS);
    if (operation === 'makeFolder') return { folder, tag, about: random.pick([null, parent]) };
    if (operation === 'dropFolder') return { folder, tag, about: null };
    if (operation !== 'addReply' && operation !== 'dropComment')
      return { folder: parent, tag, about: null };
    const comment = this.#lastComment ?? { folder, tag };
    return { folder: comment.folder, tag, about: comment.tag };
  }

  async #expectReport({ name, database, driver }: ReplicaHost): Promise<void> {
    if (database === null || driver === null) return;
    const orphans = orphansIn(database);
    this.#expectNoForced(name, orphans);
    if (orphans.length > 0) this.#world.features.add('orphans');
    const reported = (): string =>
      String(driver.report(false).orphans?.map(({ table, rows }) => [table, rows]));
    for (let waitedMs = 0; reported() !== String(orphans); waitedMs += POLL_MS) {
      if (waitedMs >= REPORT_MS)
        return this.#report(
          `${name} has the orphans [${String(orphans)}], and reports [${reported()}]`,
        );
      await this.#world.pause(POLL_MS);
    }
  }

  #expectNoForced(reader: string, orphans: readonly [string, number][]): void {
    for (const [table] of orphans)
      if (isForcedTable(table)) this.#report(`${reader} shows an orphan in ${table}`);
  }

  #report(problem: string): void {
    this.#problems.push(`references: ${problem}`);
  }
}

function asError(error: unknown): HearsayError {
  if (error instanceof HearsayError) return error;
  throw error;
}
