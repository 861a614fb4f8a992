/** A browser whose profile outlives its process, and the tabs that show the board. */

import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { usageError } from '../../src/platform/flags/options.js';
import { until } from '../processes/until.js';
import type { Browser, Launch, Tab } from './browser.js';
import { launchChromium } from './chromium.js';
import { launchFirefox } from './firefox.js';
import type { Probe } from './probe-main.js';

const BROWSERS = {
  // The headless shell is the same engine without windows, and needs less CPU time.
  chromium: {
    launch: launchChromium,
    programs: ['chromium-headless-shell', 'chromium', 'chromium-browser'],
  },
  firefox: { launch: launchFirefox, programs: ['firefox-esr', 'firefox'] },
};

export type BrowserName = keyof typeof BROWSERS;

const LOOK_MS = 50;

export const programOf = (browser: BrowserName): string | undefined =>
  BROWSERS[browser].programs
    .flatMap((name) => (process.env.PATH ?? '').split(delimiter).map((each) => join(each, name)))
    .find(existsSync);

export class Device {
  readonly #launch: () => Promise<Browser>;
  #browser: Browser | null = null;

  constructor(name: BrowserName, profile: string, onProblem: (problem: string) => void) {
    const { launch, programs } = BROWSERS[name];
    const program = programOf(name);
    if (program === undefined) throw usageError(`install ${programs.join(' or ')} on the PATH`);
    const onException: Launch['onException'] = (text) => onProblem(`the page threw: ${text}`);
    this.#launch = () => launch({ program, profile, onException });
  }

  /** First starts the browser, if it does not run. */
  async newPage(): Promise<Tab> {
    this.#browser ??= await this.#launch();
    return this.#browser.newTab();
  }

  /** Sends SIGKILL to all processes of the browser. */
  async kill(): Promise<void> {
    const browser = this.#browser;
    if (browser === null) return;
    this.#browser = null;
    process.kill(-browser.pid, 'SIGKILL');
    await browser.ended;
  }

  /** Returns the resident memory of the browser's largest process, which runs a tab. */
  largestProcessBytes(): number {
    const words = ['-e', '-o', 'pgid=,rss='];
    const rows = execFileSync('ps', words, { encoding: 'utf8' }).trim().split('\n');
    const sizes = rows
      .map((row) => row.trim().split(/\s+/).map(Number))
      .flatMap(([group, kibibytes = 0]) =>
        group === this.#browser?.pid ? [1024 * kibibytes] : [],
      );
    return Math.max(0, ...sizes);
  }

  async quit(): Promise<void> {
    await this.#browser?.quit();
    this.#browser = null;
  }
}

/** Calls a method of the tab's probe. */
export const ask = <Name extends keyof Probe>(
  page: Tab,
  name: Name,
  ...given: Parameters<Probe[Name]>
): Promise<Awaited<ReturnType<Probe[Name]>>> =>
  page
    .evaluate<string>(
      `Promise.all([probe.${name}(...${JSON.stringify(given)})]).then(JSON.stringify)`,
    )
    .then((text) => (JSON.parse(text) as [Awaited<ReturnType<Probe[Name]>>])[0]);

export const untilListShown = (page: Tab): Promise<void> =>
  until('the list', () => page.evaluate('globalThis.probe?.isListShown() === true'), LOOK_MS);
