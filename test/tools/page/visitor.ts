/** Uses a page with real clicks and keys, in the same way in Chromium and in Firefox. */

import { expect } from 'chai';
import { until } from '../../../lab/processes/until.js';
import { type InputTab, launchFirefox } from '../../../lab/soak/firefox.js';
import { ARGUMENTS, firefoxPath, headlessPath } from './browser.js';

export interface Browser {
  readonly tab: InputTab;
  quit(): Promise<void>;
}

type Launch = (profile: string, onException: (message: string) => void) => Promise<Browser>;

export const BROWSERS: Readonly<Record<string, Launch>> = {
  async Chromium(profile, onException) {
    const { chromium } = await import('playwright-core');
    // Without this flag, a service worker refuses the test's certificate.
    const args = [...ARGUMENTS, '--ignore-certificate-errors'];
    const context = await chromium.launchPersistentContext(profile, {
      executablePath: headlessPath ?? '',
      args,
    });
    const page = await context.newPage();
    page.on('pageerror', ({ message }) => onException(message));
    const tab: InputTab = {
      goto: (url) => page.goto(url),
      reload: () => page.reload(),
      evaluate: (expression) => page.evaluate(expression),
      click: (x, y, clickCount) => page.mouse.click(x, y, { clickCount }),
      type: (text) => page.keyboard.type(text),
      resize: (viewport) => page.setViewportSize(viewport),
    };
    return { tab, quit: () => context.close() };
  },
  async Firefox(profile, onException) {
    const firefox = await launchFirefox({ program: firefoxPath ?? '', profile, onException });
    return { tab: await firefox.newTab(), quit: () => firefox.quit() };
  },
};

/** An expression for the first visible element of this kind whose text includes `text`. */
const element = (selector: string, text: string, root = 'document'): string =>
  `[...${root}?.querySelectorAll(${JSON.stringify(selector)}) ?? []]
    .find((each) => each.checkVisibility() && each.textContent.includes(${JSON.stringify(text)}))`;

const field = (placeholder: string): string =>
  `document.querySelector('[placeholder="${placeholder}"]')`;

export class Visitor {
  readonly tab: InputTab;

  constructor(tab: InputTab) {
    this.tab = tab;
  }

  text(): Promise<string> {
    return this.tab.evaluate('document.body.innerText');
  }

  async sees(text: string): Promise<void> {
    let shown = '';
    await until(text, async () => (shown = await this.text()).includes(text)).catch(() => {});
    expect(shown).to.include(text);
  }

  async misses(text: string): Promise<void> {
    await until(text, async () => !(await this.text()).includes(text)).catch(() => {});
    expect(await this.text()).not.to.include(text);
  }

  /** Whether nothing covers an element, and no scrolling is needed to see it. */
  hasInView(selector: string, text: string): Promise<boolean> {
    return this.tab.evaluate(`((found) => {
      const { x, y, height } = found.getBoundingClientRect();
      return found.contains(document.elementFromPoint(x + 5, y + height / 2));
    })(${element(selector, text)})`);
  }

  /** Clicks twice, as many people do. `row` selects a list's item. */
  press(text: string, row?: string): Promise<void> {
    return this.#click(element('button', text, row && element('li', row)), 2);
  }

  clickOnce(selector: string, text: string): Promise<void> {
    return this.#click(element(selector, text), 1);
  }

  async fill(placeholder: string, text: string): Promise<void> {
    await this.#click(field(placeholder), 1);
    await this.tab.evaluate(`${field(placeholder)}.select()`);
    await this.tab.type(text);
  }

  valueOf(placeholder: string): Promise<string | undefined> {
    return this.tab.evaluate(`${field(placeholder)}?.value`);
  }

  /** Runs an action, answers its confirmations, and returns their questions. */
  async confirming(answer: boolean, action: () => Promise<void>): Promise<string[]> {
    await this.tab.evaluate(
      `window.asked = []; window.confirm = (text) => asked.push(text) && ${answer}; 0`,
    );
    await action();
    return JSON.parse(await this.tab.evaluate('JSON.stringify(asked)')) as string[];
  }

  /** Whether any database of the site has this text. */
  stores(text: string): Promise<boolean> {
    return this.tab.evaluate(`(async () => {
      const done = (request) => new Promise((resolve) => (request.onsuccess = () => resolve(request.result)));
      const decode = (_, value) => value instanceof ArrayBuffer || ArrayBuffer.isView(value) ? new TextDecoder().decode(value) : value;
      let all = '';
      for (const { name } of await indexedDB.databases()) {
        const database = await done(indexedDB.open(name));
        for (const store of database.objectStoreNames)
          all += JSON.stringify(await done(database.transaction(store).objectStore(store).getAll()), decode);
        database.close();
      }
      return all.includes(${JSON.stringify(text)});
    })()`);
  }

  async #click(target: string, count: number): Promise<void> {
    const middle = `((found) => {
      found?.scrollIntoView({ block: 'end' });
      const box = found?.getBoundingClientRect();
      return box?.width ? [box.x + box.width / 2, box.y + box.height / 2].map(Math.round).join() : '';
    })(${target})`;
    let [last, now] = ['', ''];
    // An element moves while the page loads.
    await until(target, async () => {
      [last, now] = [now, await this.tab.evaluate<string>(middle)];
      return now !== '' && now === last;
    });
    const [x = 0, y = 0] = now.split(',').map(Number);
    await this.tab.click(x, y, count);
  }
}
