// Serves the page's own files without a network. vite.config.ts bundles this file.

import { clientsClaim } from 'workbox-core';
import { addPlugins, createHandlerBoundToURL, precacheAndRoute } from 'workbox-precaching';
import { NavigationRoute, registerRoute } from 'workbox-routing';
import { StaleWhileRevalidate } from 'workbox-strategies';

interface InstallEvent {
  addRoutes?(rule: object): Promise<void>;
}

declare const self: {
  __WB_MANIFEST: { url: string; revision: string; isPublic: boolean; stamp?: string }[];
  skipWaiting(): Promise<void>;
  addEventListener(type: 'install', listener: (event: InstallEvent) => void): void;
};

/** The links that other servers answer, including those of a login proxy. The page answers every other link. */
const SERVER_PATHS = [/^\/(auth|db|oauth2|cdn-cgi)([/?]|$)/, /^\/\?login$/];

/** The browser's own cache may supply such a file, so a first visit downloads it once. */
const HASHED_NAME = /^\/assets\/.*-(?![a-z-]{8})[\w-]{8}\.\w+$/;

// oxlint-disable-next-line no-underscore-dangle -- The plugin replaces this name.
const files = self.__WB_MANIFEST.map((file) => ({ ...file, url: encodeURI(`/${file.url}`) }));
const builtFiles = files.filter(({ isPublic }) => !isPublic);
const fileAt = (path: string) => files.find(({ url }) => url === path);

/**
 * Rejects an old page, and a page in place of a missing file. Workbox would keep either for good.
 * A hash would reject too much, because hosts recompress images and stamp scripts.
 */
async function isOfThisBuild(path: string, response: Response) {
  if (!response.ok) return false;
  const stamp = fileAt(path)?.stamp;
  if (stamp !== undefined) return (await response.clone().text()).includes(stamp);
  if (path.endsWith('.html') || !response.headers.get('content-type')?.includes('html'))
    return true;
  // Some hosts call every unknown type HTML.
  return !/^\s*</.test(await response.clone().text());
}

addPlugins([
  {
    // The revision in the URL bypasses a host's cache of an earlier file with the same name.
    async requestWillFetch({ request, event }: { request: Request; event: Event }) {
      const file = fileAt(new URL(request.url).pathname);
      if (event.type !== 'install' || file === undefined) return request;
      if (HASHED_NAME.test(file.url)) return new Request(file.url);
      return new Request(`${file.url}?revision=${file.revision}`, { cache: 'reload' });
    },
    cacheWillUpdate: async ({ request, response }) =>
      (await isOfThisBuild(new URL(request.url).pathname, response)) ? response : null,
  },
]);
precacheAndRoute(builtFiles);

// A host may hide public files such as _redirects, so the download of a build must not depend on them.
// Hosts also serve help.html as /help, and help/index.html as /help/.
const SUFFIXES = ['', '.html', 'index.html', '/index.html'];
registerRoute(
  ({ sameOrigin, url }) =>
    sameOrigin && SUFFIXES.some((suffix) => fileAt(url.pathname + suffix)?.isPublic),
  new StaleWhileRevalidate(),
);
registerRoute(
  new NavigationRoute(createHandlerBoundToURL('/index.html'), { denylist: SERVER_PATHS }),
);

// Keep the requests for tokens out of the worker. If one arrives while a build activates, Chromium postpones that build.
self.addEventListener('install', (event) => {
  void event.addRoutes?.({ condition: { requestMethod: 'POST' }, source: 'network' });
});

// Activate a build as soon as it is complete. Otherwise each reload shows the old build until all tabs have closed.
void self.skipWaiting();
clientsClaim();
