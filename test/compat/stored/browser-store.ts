/** Puts a release's IndexedDB into Chromium, and visits the store with today's library. */

import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { build } from 'esbuild';
import { ROOT } from '../../docs/pages.js';
import { closePages, sharedBrowser } from '../../tools/page/browser.js';
import type { IndexedDbDump } from './fixture.js';
import type { Visit } from './visit-store.js';

const PAGE = `
import { openStore } from 'hearsay/offline';
import { optimistic } from './test/compat/releases/services/optimistic.mjs';
import { visitStore } from './test/compat/stored/visit-store.js';

window.visit = async (databases, visit) => {
  for (const { name, version, stores } of databases) {
    const request = indexedDB.open(name, version);
    request.onupgradeneeded = () => {
      for (const { name, autoIncrement, entries } of stores) {
        const store = request.result.createObjectStore(name, { autoIncrement });
        for (const [key, value] of entries) store.put(value, key);
      }
    };
    await new Promise((onsuccess, onerror) => Object.assign(request, { onsuccess, onerror }));
    request.result.close();
  }
  return visitStore(openStore, { optimistic }, visit);
};`;

export async function visitInBrowser(
  databases: readonly IndexedDbDump[],
  visit: Visit,
): Promise<unknown> {
  const { outputFiles } = await build({
    stdin: { contents: PAGE, resolveDir: ROOT },
    bundle: true,
    write: false,
  });
  const browser = await sharedBrowser();
  const site = createServer((_, response) => response.end('<!doctype html>'));
  try {
    await once(site.listen(0, '127.0.0.1'), 'listening');
    const page = await browser.newPage();
    await page.goto(`http://127.0.0.1:${(site.address() as AddressInfo).port}/`);
    await page.addScriptTag({ content: outputFiles[0]?.text ?? '' });
    return await page.evaluate(`visit(...${JSON.stringify([databases, visit])})`);
  } finally {
    await closePages();
    site.close();
  }
}
