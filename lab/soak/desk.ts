/** One user's three tabs. It queues updates in them, records each update in the ledger, and checks what they show. */

import { setTimeout as sleep } from 'node:timers/promises';
import type { Random } from '../../src/base/random.js';
import { until } from '../processes/until.js';
import type { Tab } from './browser.js';
import { ask, type Device, untilListShown } from './device.js';
import { Ledger } from './ledger.js';
import { boardRow, type Content, rowsOf } from './rows.js';
import { type Job, TABS, type Work } from './work.js';

/** Updates that a tab queues in one turn. */
const BURST = 25;
/** A reload or a kill strikes within this time after a burst has begun. */
const STRIKE_MS = 100;
/** After an outage, Firefox delays each new connection by up to a minute. */
const WAIT_MS = { toSend: 180_000, toShow: 30_000, betweenLooks: 100 };
const SHOWN_DIFFERENCES = 20;

export interface Opening {
  /** The duration of `openStore`. */
  readonly storeMs: number;
  /** From the navigation until the page has all its tasks. */
  readonly pageMs: number;
}

export class Desk {
  readonly counts = {
    stored: 0,
    notes: 0,
    forced: 0,
    refused: 0,
    retried: 0,
    withdrawn: 0,
    uncertain: 0,
    reloads: 0,
    kills: 0,
  };
  readonly work: Work;
  readonly device: Device;
  readonly #address: string;
  readonly #random: Random;
  #tabs: Tab[] = [];
  #ledger = new Ledger([]);
  /** The ids of the stored updates that the rule must refuse. */
  readonly #forbidden = new Set<string>();

  constructor(device: Device, address: string, work: Work, random: Random) {
    this.device = device;
    this.#address = address;
    this.#random = random;
    this.work = work;
  }

  /** Starts a new ledger from the tables, which decide the uncertain updates. */
  startRound(tables: Content): void {
    this.#ledger = new Ledger(rowsOf(tables));
    this.work.startRound(tables.tasks);
  }

  /** Starts the browser with all tabs, and returns how long the first tab took. */
  async open(): Promise<Opening> {
    this.#tabs = [];
    const openings: Opening[] = [];
    for (let tab = 0; tab < TABS; tab++) {
      const page = await this.device.newPage();
      this.#tabs.push(page);
      openings.push(await this.#load(tab, () => page.goto(this.#address)));
    }
    return openings[0] as Opening;
  }

  /** Queues a burst in every tab at once. */
  async type(size = BURST): Promise<void> {
    await Promise.all(this.#tabs.map((_, tab) => this.#queue(tab, this.work.burst(tab, size))));
  }

  /** Reloads a tab while the tab stores a burst. */
  async reload(): Promise<void> {
    const tab = this.#random.below(TABS);
    await this.#interrupt([tab], () => this.#load(tab, () => this.#page(tab).reload()));
    this.counts.reloads++;
  }

  /** Loads the page of a release into a tab. The service worker serves its older copy if the server is slow. */
  async upgrade(tab: number, release: number): Promise<void> {
    const page = this.#page(tab);
    await until(
      `release ${release} in tab ${tab + 1}`,
      async () => {
        if ((await ask(page, 'release')) === release) return true;
        await this.#load(tab, () => page.reload());
        return false;
      },
      WAIT_MS.betweenLooks,
      WAIT_MS.toSend,
    );
  }

  /** Kills the browser while every tab stores a burst, and starts the browser again. */
  async crash(): Promise<Opening> {
    await this.#interrupt([...this.#tabs.keys()], () => this.device.kill());
    this.counts.kills++;
    return this.open();
  }

  /** Switches the device off while a batch has no reply. */
  async leaveUnanswered(arrives: boolean): Promise<void> {
    await Promise.all(this.#tabs.map((page) => ask(page, 'cutAtNextUpdate', arrives)));
    await this.type();
    const isCut = async (): Promise<boolean> =>
      (await Promise.all(this.#tabs.map((page) => ask(page, 'isCut')))).includes(true);
    await until('an unanswered batch', isCut, WAIT_MS.betweenLooks);
    await this.device.kill();
  }

  /** `isStruck` says whether a failure is the fault of the test, which has ended the tab. */
  async #queue(tab: number, jobs: readonly Job[], isStruck = () => false): Promise<string[]> {
    const updates = jobs.map(({ operation, args }) => ({ operation, args }));
    const ids = await ask(this.#page(tab), 'queue', updates).catch((error: unknown) => {
      if (isStruck()) return [];
      throw error;
    });
    for (const [index, job] of jobs.entries()) this.#record(tab, job, ids[index]);
    return ids;
  }

  /** Queues a forced update, and returns a function that withdraws the update if it can. */
  async createBoard(): Promise<() => Promise<void>> {
    const job = this.work.newBoard();
    const [id = ''] = await this.#queue(0, [job]);
    return async () => {
      if (!(await ask(this.#page(TABS - 1), 'withdraw', id))) return;
      this.#ledger.record({ kind: 'remove', name: job.effect.name }, true);
      this.counts.withdrawn++;
    };
  }

  async pending(): Promise<number> {
    return (await ask(this.#page(0), 'status')).pending;
  }

  /** Waits until every tab is connected, and lists at most `most` pending updates. */
  async untilSent(most: number): Promise<void> {
    await this.#untilNone(`at most ${most} pending updates`, WAIT_MS.toSend, async (page) => {
      const { connection, pending, error = 'no error' } = await ask(page, 'status');
      return connection === 'connected' && pending <= most
        ? []
        : [`${connection}, ${pending} pending, ${error}`];
    });
  }

  /** Waits until every tab shows what the ledger holds. */
  async checkTabs(): Promise<void> {
    await this.#untilNone("the ledger's rows", WAIT_MS.toShow, async (page) =>
      this.#ledger.differencesFrom(rowsOf(await ask(page, 'shown'))),
    );
  }

  async checkRowCount(count: number): Promise<void> {
    await this.#untilNone(`${count} rows`, WAIT_MS.toShow, async (page) => {
      const held = await ask(page, 'rowCount');
      return held === count ? [] : [`the device holds ${held}`];
    });
  }

  /** Waits until a release's query lists exactly these tasks in every tab. */
  async checkMarks(query: string, ids: readonly string[]): Promise<void> {
    const expected = ids.toSorted().join();
    await this.#untilNone(`${expected} in ${query}`, WAIT_MS.toShow, async (page) => {
      const marked = await ask(page, 'marked', query);
      return marked === expected ? [] : [marked];
    });
  }

  checkTables(tables: Content, ledger = this.#ledger): void {
    expectNone('the tables differ from the ledger', ledger.differencesFrom(rowsOf(tables)));
  }

  /** Checks that exactly the forbidden updates have failed, and dismisses those whose outcome is unknown. */
  async checkFailures(): Promise<void> {
    const page = this.#page(0);
    const wrong: string[] = [];
    for (const { id, operation, args, outcome, message } of (await ask(page, 'status')).failed) {
      if (args.board !== this.work.privateBoard) wrong.push(`${operation} ${id}: ${message}`);
      if (this.#forbidden.delete(id)) this.counts.refused++;
      if (outcome === 'unknown') await ask(page, 'dismiss', id);
    }
    const missing = [...this.#forbidden].map((id) => `the forbidden update ${id} is not listed`);
    expectNone('the list of failed updates is wrong', [...wrong, ...missing]);
  }

  /** Retries the refused tasks in all tabs at once. Returns a ledger of the private board, to which the user now belongs. */
  async retryRefused(): Promise<Ledger> {
    this.#ledger.record({ kind: 'add', ...boardRow(this.work.privateBoard) }, true);
    const { failed } = await ask(this.#page(0), 'status');
    const ids = failed.map(({ id }) => id);
    await Promise.all(this.#tabs.map((page) => ask(page, 'retry', ids)));
    this.counts.retried += ids.length;
    return new Ledger(failed.map(({ args }) => ({ name: String(args.title), fields: {} })));
  }

  #page(tab: number): Tab {
    return this.#tabs[tab] as Tab;
  }

  #record(tab: number, { operation, effect }: Job, id: string | undefined): void {
    if (effect !== null) this.#ledger.record(effect, id !== undefined);
    if (id === undefined) return void this.counts.uncertain++;
    this.counts.stored++;
    if (effect === null) this.#forbidden.add(id);
    else if (operation === 'addTask') this.work.onAdded(tab, { name: effect.name, id });
    else if (operation === 'writeNote') this.counts.notes++;
    else if (operation === 'createBoard') this.counts.forced++;
  }

  async #interrupt(tabs: readonly number[], strike: () => Promise<unknown>): Promise<void> {
    let isStruck = false;
    await Promise.all([
      ...tabs.map((tab) => this.#queue(tab, this.work.burst(tab, BURST), () => isStruck)),
      sleep(this.#random.below(STRIKE_MS)).then(() => {
        isStruck = true;
        return strike();
      }),
    ]);
  }

  async #load(tab: number, navigate: () => Promise<unknown>): Promise<Opening> {
    const page = this.#page(tab);
    const startMs = performance.now();
    await navigate();
    await untilListShown(page);
    const pageMs = performance.now() - startMs;
    await ask(page, 'openNote', this.work.openTaskOf(tab));
    await untilListShown(page);
    return { storeMs: await ask(page, 'openMs'), pageMs };
  }

  async #untilNone(
    what: string,
    patienceMs: number,
    faultsOf: (page: Tab) => Promise<string[]>,
  ): Promise<void> {
    for (const [tab, page] of this.#tabs.entries()) {
      let faults: string[] = [];
      const isRight = async (): Promise<boolean> => {
        faults = [];
        faults = await faultsOf(page);
        return faults.length === 0;
      };
      await until(what, isRight, WAIT_MS.betweenLooks, patienceMs).finally(() =>
        expectNone(`tab ${tab + 1} waited in vain for ${what}`, faults),
      );
    }
  }
}

function expectNone(what: string, faults: readonly string[]): void {
  if (faults.length === 0) return;
  const lines = faults.slice(0, SHOWN_DIFFERENCES);
  throw new Error([`${what} (${faults.length})`, ...lines].join('\n  '));
}
