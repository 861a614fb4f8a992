/** Runs today's store in Chromium: on a release's IndexedDB, or to write the IndexedDB of this release. */

import { once } from 'node:events';
import { join } from 'node:path';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { build, type Plugin } from 'esbuild';
import { ROOT } from '../../docs/pages.js';
import { closePages, sharedBrowser } from '../../tools/page/browser.js';
import { currentSourceOf, OLD_EDITIONS, type ServiceChoice } from '../installation.js';
import type { IndexedDbDump } from './fixture.js';
import type { Filled, Filling, Visit } from './visit-store.js';

const SERVICES = './test/compat/releases/services';

/** Like `Installation`, gives a service the changes that follow `hearsay upgrade`. */
const UPGRADED: Plugin = {
  name: 'upgraded',
  setup: (bundler) =>
    bundler.onResolve({ filter: /^hearsay$/ }, ({ importer }) =>
      importer.endsWith('upgraded.mjs') ? null : { path: join(ROOT, SERVICES, 'upgraded.mjs') },
    ),
};

const CURRENT: Plugin = {
  name: 'current',
  setup: (bundler) =>
    bundler.onLoad({ filter: /releases.services./ }, ({ path }) => ({
      contents: currentSourceOf(path),
    })),
};

/** With a service, the store holds its rows. Otherwise the store has optimistic functions. */
function codeFor(service: ServiceChoice | null): string {
  if (service === null)
    return `import { optimistic } from '${SERVICES}/optimistic.mjs'; const code = { optimistic };`;
  const { name, version = 1 } = service;
  return `
    import { onDevice } from 'hearsay/device';
    import { ${name} } from '${SERVICES}/${name}.mjs';
    const code = { device: onDevice(${name}(${version})) };`;
}

const PAGE = `
import * as library from 'hearsay/offline';
import { visitFiles } from './test/compat/stored/visit-files.js';
import { fillStore, visitStore } from './test/compat/stored/visit-store.js';

const resultOf = (request) =>
  new Promise((onsuccess, onerror) => Object.assign(request, { onsuccess, onerror })).then(() => request.result);

const through = (blob, stream) => new Response(blob.stream().pipeThrough(stream));
async function dumped(value) {
  if (!(value instanceof Blob)) return value;
  return { gzip: (await through(value, new CompressionStream('gzip')).bytes()).toBase64() };
}
async function restored(value) {
  if (value?.blob) return new Blob([new Uint8Array(value.blob)]);
  if (!value?.gzip) return value;
  return through(new Blob([Uint8Array.fromBase64(value.gzip)]), new DecompressionStream('gzip')).blob();
}

window.visit = async (databases, visit) => {
  for (const { name, version, stores } of databases) {
    for (const entry of stores.flatMap(({ entries }) => entries)) entry[1] = await restored(entry[1]);
    const request = indexedDB.open(name, version);
    request.onupgradeneeded = () => {
      for (const { name, autoIncrement, entries } of stores) {
        const store = request.result.createObjectStore(name, { autoIncrement });
        for (const [key, value] of entries) store.put(value, key);
      }
    };
    (await resultOf(request)).close();
  }
  const found = await visitStore(library.openStore, code, visit);
  await visitFiles(library, visit);
  return found;
};

window.fill = async (filling) => {
  const filled = await fillStore(library, code, filling);
  const databases = [];
  for (const { name, version } of await indexedDB.databases()) {
    const database = await resultOf(indexedDB.open(name));
    const stores = [];
    for (const name of database.objectStoreNames) {
      const store = database.transaction(name).objectStore(name);
      const [keys, values] = await Promise.all([store.getAllKeys(), store.getAll()].map(resultOf));
      const entries = await Promise.all(keys.map(async (key, at) => [key, await dumped(values[at])]));
      stores.push({ name, autoIncrement: store.autoIncrement, entries });
    }
    databases.push({ name, version, stores });
  }
  return { ...filled, databases };
};`;

export const visitInBrowser = (
  service: ServiceChoice | null,
  databases: readonly IndexedDbDump[],
  visit: Visit,
): Promise<unknown> => evaluate(service, `visit(...${JSON.stringify([databases, visit])})`);

export const fillInBrowser = (
  service: ServiceChoice,
  filling: Filling,
): Promise<Filled & { databases: IndexedDbDump[] }> =>
  evaluate(service, `fill(${JSON.stringify(filling)})`);

async function evaluate<Result>(service: ServiceChoice | null, call: string): Promise<Result> {
  const { outputFiles } = await build({
    stdin: { contents: codeFor(service) + PAGE, resolveDir: ROOT },
    bundle: true,
    plugins: service !== null && service.name in OLD_EDITIONS ? [UPGRADED] : [CURRENT],
    write: false,
  });
  const browser = await sharedBrowser();
  const site = createServer((_, response) => response.end('<!doctype html>'));
  try {
    await once(site.listen(0, '127.0.0.1'), 'listening');
    const page = await browser.newPage();
    await page.goto(`http://127.0.0.1:${(site.address() as AddressInfo).port}/`);
    await page.addScriptTag({ content: outputFiles[0]?.text ?? '' });
    return await page.evaluate<Result>(call);
  } finally {
    await closePages();
    site.close();
  }
}
