/** Deploys one release in each round, until none is left. The round's outage separates the upgrades of page and cluster. */

import type { Random } from '../../src/base/random.js';
import type { Desk } from './desk.js';
import { RELEASES } from './releases.js';
import { BOARD, USER } from './rows.js';
import { SERVERS, type Site } from './site.js';
import { TABS } from './work.js';

const EACH_TAB = Array.from({ length: TABS }, (_, tab) => tab);

export class Rollout {
  /** One line for each release that has begun. */
  readonly descriptions: string[] = [];
  readonly #site: Site;
  readonly #desk: Desk;
  #isPageFirst: boolean;
  #secondStep: (() => Promise<void>) | null = null;

  constructor(site: Site, desk: Desk, random: Random) {
    this.#site = site;
    this.#desk = desk;
    this.#isPageFirst = random.chance(1, 2);
  }

  get isComplete(): boolean {
    return this.#release === RELEASES.length;
  }

  get #release(): number {
    return this.descriptions.length;
  }

  /** These tasks are never removed. */
  get #markedIds(): string[] {
    return EACH_TAB.map((tab) => this.#desk.work.openTaskOf(tab));
  }

  /** Upgrades either the page or the cluster. */
  async begin(): Promise<void> {
    const next = RELEASES[this.#release];
    if (next === undefined) return;
    const isPageFirst = (this.#isPageFirst = !this.#isPageFirst);
    this.descriptions.push(`${next.about}, ${isPageFirst ? 'page' : 'cluster'} first`);
    const upgradePage = (): Promise<void> => this.#upgradePage();
    const upgradeCluster = (): Promise<void> => this.#upgradeCluster();
    this.#secondStep = isPageFirst ? upgradeCluster : upgradePage;
    await (isPageFirst ? upgradePage : upgradeCluster)();
  }

  /** Upgrades whichever of page and cluster is still old. */
  async finish(): Promise<void> {
    await this.#secondStep?.();
    this.#secondStep = null;
  }

  /** Checks that every tab has the new data of all releases. */
  async check(): Promise<void> {
    for (const tab of EACH_TAB) await this.#desk.upgrade(tab, this.#release);
    for (const { marks } of RELEASES.slice(0, this.#release))
      if (marks !== undefined) await this.#desk.checkMarks(marks.query, this.#markedIds);
  }

  /** Only one tab reloads, so both builds share the storage until the browser's next start. */
  async #upgradePage(): Promise<void> {
    await this.#site.deployPage(this.#release);
    await this.#desk.upgrade(0, this.#release);
    await this.#desk.type();
    await this.#desk.checkTabs();
  }

  /** Restarts one server at a time, and then writes the release's new data from another device. */
  async #upgradeCluster(): Promise<void> {
    const { cluster } = this.#site;
    this.#site.installService(this.#release);
    for (const server of SERVERS) {
      await Promise.all([this.#desk.type(), cluster.part(server).end()]);
      await cluster.start(server);
    }
    const marks = RELEASES[this.#release - 1]?.marks;
    if (marks === undefined) return;
    await using client = await this.#site.connect(USER);
    for (const id of this.#markedIds) await client.update(marks.update, { board: BOARD, id });
  }
}
