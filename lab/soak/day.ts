/** A working day at the board, in rounds. Each round has every fault, and ends with a comparison of ledger and tables. */

import type { Random } from '../../src/base/random.js';
import { until } from '../processes/until.js';
import { Desk, type Opening } from './desk.js';
import type { Device } from './device.js';
import { Rollout } from './rollout.js';
import { ARCHIVED, BOARD, USER } from './rows.js';
import { SERVERS, type Site } from './site.js';
import { TABS, Work } from './work.js';

export interface Sizes {
  readonly tasks: number;
  /** Older tasks, which the device holds and the tabs do not show. */
  readonly archived: number;
  /** The pending updates at the end of an outage. */
  readonly queued: number;
}

const WEEK_MS = 7 * 24 * 3_600_000;
const WEEKS_AWAY = 2;
const PAGES = 10;
/** Each tab fills its share of the outbox in this many bursts. */
const OFFLINE_BURSTS = 5;

export class Day {
  readonly counts = { rounds: 0, dropped: 0, serverKills: 0, lostMajorities: 0, weeks: 0 };
  /** The starts of a killed browser, offline and with a full outbox. */
  readonly openings: Opening[] = [];
  readonly desk: Desk;
  readonly sizes: Sizes;
  readonly rollout: Rollout;
  readonly #site: Site;
  readonly #random: Random;

  /** Starts the servers, creates the account and the tasks, and opens the tabs. */
  static async begin(site: Site, device: Device, sizes: Sizes, random: Random): Promise<Day> {
    const pageRows = sizes.tasks / PAGES;
    await site.deployPage(0);
    await site.cluster.start(...SERVERS);
    await site.goOnline();
    await register(site, device);
    await using client = await site.connect(USER);
    await client.update('createBoard', { board: BOARD });
    for (const [name, count] of [
      [ARCHIVED, sizes.archived],
      ['task', sizes.tasks],
    ] as const) {
      for (let first = 0; first < count; first += pageRows) {
        const titles = Array.from({ length: pageRows }, (_, index) => `${name} ${first + index}`);
        await Promise.all(titles.map((title) => client.update('addTask', { board: BOARD, title })));
      }
    }
    const work = new Work(sizes.tasks, random.child('work'));
    const desk = new Desk(device, await site.addressOfAll(pageRows), work, random.child('desk'));
    desk.startRound(await site.tables());
    await desk.open();
    return new Day(site, desk, sizes, random);
  }

  private constructor(site: Site, desk: Desk, sizes: Sizes, random: Random) {
    this.sizes = sizes;
    this.#site = site;
    this.desk = desk;
    this.#random = random;
    this.rollout = new Rollout(site, desk, random.child('rollout'));
  }

  async playRound(): Promise<void> {
    await this.#workOffline();
    await this.#sendUnderFaults();
    if (this.counts.rounds < WEEKS_AWAY) await this.#stayAway(this.counts.rounds === 0);
    await this.#loseMajority();
    await this.#retryRefused();
    await this.#compare();
    this.counts.rounds++;
  }

  /** Also deploys the next release, if one is left. */
  async playRoundWithRelease(): Promise<void> {
    await this.rollout.begin();
    await this.playRound();
    await this.rollout.check();
  }

  async #workOffline(): Promise<void> {
    const { desk } = this;
    // The link falls silent while the store sends.
    await Promise.all([desk.type(), this.#site.goOffline()]);
    await desk.createBoard();
    const burst = Math.ceil(this.sizes.queued / TABS / OFFLINE_BURSTS);
    while ((await desk.pending()) < this.sizes.queued) await desk.type(burst);
    this.openings.push(await desk.crash());
    await desk.checkTabs();
  }

  /** Spreads the faults over the time in which the outbox empties. */
  async #sendUnderFaults(): Promise<void> {
    const { desk } = this;
    const faults = [
      () => this.#dropConnections(),
      () => this.#dropConnections(),
      () => this.#killServer(),
      () => desk.reload(),
      () => desk.crash(),
    ];
    const step = Math.floor(this.sizes.queued / (faults.length + 1));
    await this.#site.goOnline();
    await this.rollout.finish();
    while (faults.length > 0) {
      await desk.untilSent(step * faults.length);
      await faults.splice(this.#random.below(faults.length), 1)[0]?.();
    }
    await desk.untilSent(0);
  }

  /** The device is off for a week. Its last batch `arrives` or not, and gets no reply. */
  async #stayAway(arrives: boolean): Promise<void> {
    await this.desk.leaveUnanswered(arrives);
    await this.#site.agreed();
    await this.#site.goOffline();
    await this.#site.skip(WEEK_MS);
    await this.#site.goOnline();
    await logInAgain(this.#site, this.desk.device);
    await this.desk.open();
    await this.desk.untilSent(0);
    this.counts.weeks++;
  }

  async #dropConnections(): Promise<void> {
    await this.desk.type();
    for (const proxy of this.#site.proxies) this.counts.dropped += proxy.reset();
  }

  async #killServer(): Promise<void> {
    const { cluster } = this.#site;
    const server = this.#random.pick(SERVERS);
    await Promise.all([this.desk.type(), cluster.kill(server)]);
    await cluster.start(server);
    this.counts.serverKills++;
  }

  async #loseMajority(): Promise<void> {
    const { desk } = this;
    const { cluster } = this.#site;
    // A store waits if only dead replicas hold an update that the store has seen.
    await this.#site.agreed();
    const survivor = this.#random.pick(SERVERS);
    const lost = SERVERS.filter((server) => server !== survivor);
    await cluster.kill(...lost);
    await desk.type();
    await desk.untilSent(0);
    // Both boards wait, and the later updates must overtake them.
    await desk.createBoard();
    const withdraw = await desk.createBoard();
    await desk.type();
    await desk.untilSent(2);
    await withdraw();
    await cluster.start(...lost);
    this.counts.lostMajorities++;
  }

  async #retryRefused(): Promise<void> {
    const { desk } = this;
    await desk.untilSent(0);
    await desk.checkFailures();
    const board = desk.work.privateBoard;
    await using owner = await this.#site.connect('bob');
    await owner.update('createBoard', { board });
    await owner.update('invite', { board, name: USER });
    const ledger = await desk.retryRefused();
    await desk.untilSent(0);
    await this.#site.agreed();
    desk.checkTables({ ...(await this.#site.tables(board)), boards: [] }, ledger);
  }

  async #compare(): Promise<void> {
    const { desk } = this;
    const tables = await this.#site.tables();
    desk.checkTables(tables);
    desk.startRound(tables);
    await desk.checkTabs();
    await desk.checkRowCount(tables.tasks.length + this.sizes.archived);
  }
}

/** Quits the browser afterwards, because a killed browser loses its newest cookies. */
async function register(site: Site, device: Device): Promise<void> {
  const page = await device.newPage();
  await page.goto(site.url);
  const untilShown = (selector: string): Promise<void> =>
    until(selector, () => page.evaluate(`document.querySelector('${selector}') !== null`));
  await untilShown('#login');
  await page.evaluate(`{
    const { name, password, register } = document.querySelector('#login').elements;
    [name.value, password.value] = ['${USER}', 'secret of ${USER}'];
    register.click();
  }`);
  await untilShown('nav');
  await page.evaluate('navigator.serviceWorker.ready.then(() => true)');
  await device.quit();
}

/** A login lasts for a week. */
async function logInAgain(site: Site, device: Device): Promise<void> {
  const page = await device.newPage();
  await page.goto(site.url);
  const hasForm = (): Promise<boolean> =>
    page.evaluate("document.querySelector('#login') !== null");
  await until('the login form', hasForm);
  await page.evaluate(`{
    const form = document.querySelector('#login');
    form.elements.password.value = 'secret of ${USER}';
    form.requestSubmit();
  }`);
  await until('the login', async () => !(await hasForm()));
  await device.quit();
}
