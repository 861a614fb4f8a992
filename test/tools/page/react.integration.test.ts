/** The hooks of `hearsay/react` in strict mode, over a real store and cluster. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { build } from 'esbuild';
import type { Page } from 'playwright-core';
import { createElement } from 'react';
import { renderToString } from 'react-dom/server';
import { until } from '../../../lab/processes/until.js';
import { createHooks } from '../../../src/react.js';
import { PROJECT } from '../../tooling/project-copy.js';
import { executablePath } from './browser.js';
import { sendUpdate } from './sent-update.js';
import { appOf, type AppProps, seen, useStatus } from './react-app.js';
import type * as ReactTab from './react-tab-main.js';
import { TabRig } from './tab-rig.js';

declare const tab: typeof ReactTab;
declare const IDBTransaction: {
  readonly prototype: Record<'commit' | 'abort', () => void> & { readonly mode: string };
};

describe('hearsay/react', () => {
  it('renders on a server without opening a store', () => {
    const props = { access: { urls: [], storage: '', token: '' }, counter: 'a' };
    expect(renderToString(appOf({ ...props, user: 'ann' }))).to.include(
      'ann: no value, opening, 0 pending',
    );
    expect(renderToString(appOf({ ...props, user: null }))).to.include(
      'null: no value, closed, 0 pending',
    );
    let opened = 0;
    const { StoreProvider } = createHooks(() => Promise.reject(new Error(`opened ${++opened}`)));
    renderToString(createElement(StoreProvider, { user: 'ann' }));
    expect([opened, seen.stores]).to.deep.equal([0, []]);
  });

  it('explains a missing provider or function', () => {
    const Lost = (): string => useStatus().connection;
    expect(() => renderToString(createElement(Lost))).to.throw('inside the StoreProvider');
    expect(() => createHooks(Promise.resolve() as never)).to.throw('createHooks takes a function');
  });

  for (const [platform, folder] of [
    ['browser', 'browser-library'],
    ['node', 'library'],
  ] as const) {
    it(`is a client module that adds little to a bundle for ${platform}`, async () => {
      const file = `dist/src/${folder}/react.js`;
      expect(readFileSync(join(PROJECT, file), 'utf8')).to.match(/^"use client";/);
      const { metafile, outputFiles } = await build({
        stdin: { contents: "export * from 'hearsay/react'", resolveDir: PROJECT },
        absWorkingDir: PROJECT,
        platform,
        external: ['react'],
        format: 'esm',
        bundle: true,
        minify: true,
        metafile: true,
        write: false,
      });
      const inputs = Object.keys(metafile.inputs).filter((path) => path !== '<stdin>');
      expect(inputs).to.include(file);
      expect(inputs.filter((path) => !path.startsWith(`dist/src/${folder}/`))).to.deep.equal([]);
      expect(outputFiles[0]?.text.length).to.be.within(2000, 7000);
    });
  }
});

describe('the React hooks in Chromium', () => {
  let rig: TabRig;
  let page: Page;
  let props: AppProps & { readonly counter: string };
  let serial = 0;
  const complaints: string[] = [];

  before(async function () {
    if (executablePath === undefined) return this.skip();
    rig = new TabRig();
    await rig.start('react-tab-main.js');
  });

  beforeEach(async () => {
    const counter = `counter-${++serial}`;
    props = { user: 'ann', access: await rig.access(counter), counter };
    page = await rig.newTab();
    page.on('console', (message) => {
      if (message.type() === 'error' && !message.text().startsWith('WebSocket'))
        complaints.push(message.text());
    });
  });

  afterEach(async () => {
    await rig.closeTabs();
    expect([...rig.exceptions.splice(0), ...complaints.splice(0)]).to.deep.equal([]);
  });

  after(() => rig?.stop());

  const render = (changes: Partial<AppProps> | null = {}): Promise<void> =>
    page.evaluate((given) => tab.render(given), changes && { ...props, ...changes });

  async function untilShown(text: string): Promise<void> {
    let shown: string | null = null;
    await until(text, async () => (shown = await page.textContent('button')) === text).finally(() =>
      expect(shown).to.equal(text),
    );
  }

  const untilStores = (...wanted: string[]): Promise<void> =>
    until(
      wanted.join(),
      async () => (await page.evaluate(() => tab.connections())).join() === wanted.join(),
    );

  it('opens one store, shows its updates, and closes it at the unmount', async () => {
    await render();
    await untilShown('ann: 0, connected, 0 pending');
    await sendUpdate(page, () => page.click('button'));
    await untilShown('ann: 1, connected, 0 pending');
    expect(await page.evaluate(() => tab.seen.renders)).to.include('ann: 1, connected, 1 pending');
    expect(await rig.count(props.counter)).to.equal(1);
    await render(null);
    await untilStores('ann closed');
  });

  it('keeps the query and the update function for equal arguments, and skips a query', async () => {
    await render({ counter: null });
    await untilShown('ann: no value, connected, 0 pending');
    const queried = await page.evaluateHandle(() => {
      const [store] = tab.seen.stores as [(typeof tab.seen.stores)[number]];
      const query = store.query.bind(store);
      const events: string[] = [];
      store.query = (...call) => {
        const { get, subscribe } = query(...call);
        return {
          get,
          subscribe(listener) {
            events.push('subscribe');
            const stop = subscribe(listener);
            return () => (events.push('stop'), stop());
          },
        };
      };
      return events;
    });
    await render();
    await untilShown('ann: 0, connected, 0 pending');
    for (let round = 0; round < 3; round++) await render();
    expect(await queried.jsonValue()).to.deep.equal(['subscribe']);
    await render({ counter: null });
    await untilShown('ann: no value, connected, 0 pending');
    expect(await queried.jsonValue()).to.deep.equal(['subscribe', 'stop']);
    expect(await page.evaluate(() => tab.seen.adders.size)).to.equal(1);
  });

  it('reports invalid arguments as the error of the query', async () => {
    await page.evaluate((given) => tab.render({ ...given, counter: '\ud83d' }), props);
    await page.getByText('argument key has text with half a character').waitFor();
    await render();
    await untilShown('ann: 0, connected, 0 pending');
  });

  it('never renders the former user’s data, and rejects the former user’s update function', async () => {
    await render();
    await untilShown('ann: 0, connected, 0 pending');
    const access = await rig.access(props.counter, 'bob');
    await rig.offline(async () => {
      await page.click('button');
      await untilShown('ann: 1, offline, 1 pending');
      await render({ user: 'bob', access });
      await untilShown('bob: no value, offline, 0 pending');
    });
    await untilShown('bob: 0, connected, 0 pending');
    await untilStores('ann closed', 'bob connected');
    const renders = await page.evaluate(() => tab.seen.renders);
    expect(renders.filter((text) => /^bob.*\b1\b/.test(text))).to.deep.equal([]);
    await render({ user: null });
    await untilStores('ann closed', 'bob closed');
    const errors = await page.evaluate(
      (key) =>
        Promise.all([...tab.seen.adders].map((add) => add({ key, amount: 5 }).catch(String))),
      props.counter,
    );
    expect(errors[0]).to.include('has changed the user');
    expect(errors[2]).to.include('has no user');
    await render();
    await untilShown('ann: 1, connected, 0 pending');
  });

  it('closes a store whose user has left while it opened', async () => {
    await page.evaluate((given) => {
      tab.render(given);
      tab.render({ ...given, user: null });
    }, props);
    await untilStores('ann closed');
    await untilShown('null: no value, closed, 0 pending');
  });

  it('stores the updates of the first and the last effects', async () => {
    await render({ addsInEffects: true });
    // Strict mode runs the effect, the cleanup and the effect.
    await untilShown('ann: 12, connected, 0 pending');
    await render(null);
    await untilStores('ann closed');
    await render();
    await untilShown('ann: 22, connected, 0 pending');
  });

  it('shows an update that was not stored, until the next update is stored', async () => {
    await render();
    await untilShown('ann: 0, connected, 0 pending');
    const restore = await page.evaluateHandle(() => {
      const original = Object.getOwnPropertyDescriptors(IDBTransaction.prototype);
      IDBTransaction.prototype.commit = function () {
        original[this.mode === 'readwrite' ? 'abort' : 'commit'].value?.call(this);
      };
      return () => void Object.defineProperty(IDBTransaction.prototype, 'commit', original.commit);
    });
    await page.click('button');
    await page
      .getByText('ann: 0, connected, 0 pending, nothing was stored, because IndexedDB failed')
      .waitFor();
    await restore.evaluate((run) => run());
    const awaited = await page.evaluate(() =>
      [...tab.seen.adders][0]?.({ key: '', amount: NaN }).catch(String),
    );
    expect(awaited).to.include('NaN, which is not JSON');
    await page.getByText('NaN, which is not JSON').waitFor();
    await sendUpdate(page, () => page.click('button'));
    await untilShown('ann: 1, connected, 0 pending');
  });

  it('keeps every key and the cursor in an input whose text is a live query', async () => {
    await page.evaluate((given) => tab.render(given, tab.Field), props);
    await page.locator('input').pressSequentially('4006381931');
    for (let left = 3; left > 0; left--) await page.keyboard.press('ArrowLeft');
    await page.keyboard.type('333');
    expect(await page.inputValue('input')).to.equal('4006381333931');
  });

  it('warns about arguments that change at each render, and still shows an answer', async () => {
    const warnings: string[] = [];
    page.on('console', (message) => message.type() === 'warning' && warnings.push(message.text()));
    const show = (counter: string) =>
      page.evaluate((given) => tab.render(given, tab.Restless), { ...props, counter });
    await show('one');
    await untilShown('one: 0 keys');
    await page.evaluate(() => tab.seen.renders.splice(0));
    // The hook asks again after a second, and shows the former answer meanwhile.
    await page.waitForFunction(() => tab.seen.renders.length >= 4);
    await show('two');
    await untilShown('two: 0 keys');
    const renders = await page.evaluate(() => tab.seen.renders);
    expect([...new Set(renders)]).to.deep.equal(['one: 0 keys', 'two: no keys', 'two: 0 keys']);
    expect(warnings).to.have.length(1);
    expect(warnings[0]).to.include("useQuery('scan') change at each render (after)");
  });

  it('keeps the previous value on request, but not through a skip or for another user', async () => {
    const show = (changes: Partial<AppProps>) =>
      page.evaluate((given) => tab.render(given, tab.Keeping), { ...props, ...changes });
    const rendersUntil = async (text: string): Promise<string[]> => {
      await untilShown(text);
      return [...new Set(await page.evaluate(() => tab.seen.renders.splice(0)))];
    };
    await show({});
    await untilShown('ann: 0');
    await page.evaluate(
      (key) => tab.seen.stores.at(-1)?.update('add', { key, amount: 5 }),
      props.counter,
    );
    await rendersUntil('ann: 5');
    await page.waitForFunction(() => tab.seen.stores.at(-1)?.status.get().pending.length === 0);
    await show({ counter: 'unused' });
    expect((await rendersUntil('ann: 0')).slice(-2)).to.deep.equal(['ann: 5, previous', 'ann: 0']);
    await show({ counter: null });
    await show({ counter: 'unused too' });
    expect(await rendersUntil('ann: 0')).to.deep.equal(['ann: no value', 'ann: 0']);
    await show({ user: 'bob', counter: 'unused again' });
    expect((await rendersUntil('bob: no value')).join()).not.to.include('previous');
  });

  it('calls the latest token function of the provider', async () => {
    await page.evaluate((given) => tab.render({ ...given, getToken: () => '' }), props);
    await page.getByText('unauthorized').waitFor();
    await page.evaluate(
      (given) => tab.render({ ...given, getToken: () => given.access.token }),
      props,
    );
    await untilShown('ann: 0, connected, 0 pending');
    await untilStores('ann connected');
  });

  it('replaces a cached answer that crashes the page, for the next visit', async () => {
    await render();
    await untilShown('ann: 0, connected, 0 pending');
    await render(null);
    const elsewhere = await rig.access(`other ${props.counter}`);
    await render({ access: elsewhere });
    await untilShown('ann: 0, connected, 0 pending');
    await sendUpdate(page, () => page.click('button'));
    await untilShown('ann: 1, connected, 0 pending');
    await render(null);
    await page.evaluate((given) => tab.render(given, tab.Brittle), props);
    await untilStores('ann closed', 'ann closed', 'ann closed');
    expect(rig.exceptions.splice(0).join()).to.contain('an old answer');
    await page.evaluate((given) => tab.render(given, tab.Brittle), props);
    await untilShown('value 1');
  });

  it('shows why the store could not be opened', async () => {
    await page.evaluate(() => Reflect.deleteProperty(globalThis, 'indexedDB'));
    await render({ addsInEffects: true });
    await page.getByText(/^ann: no value, closed, 0 pending, .*IndexedDB/).waitFor();
  });

  it('hydrates without a mismatch, also after the store has opened', async () => {
    const html = renderToString(appOf(props));
    const hydration = await page.evaluateHandle(([text, given]) => tab.hydrate(text, given), [
      html,
      props,
    ] as const);
    const button = await page.$('button');
    await untilStores('ann connected');
    await hydration.evaluate(({ resume }) => resume());
    await untilShown('ann: 0, connected, 0 pending');
    // After a mismatch, React would have replaced the server's element.
    expect(
      await button?.evaluate(({ isConnected }: { isConnected: boolean }) => isConnected),
    ).to.equal(true);
  });
});
