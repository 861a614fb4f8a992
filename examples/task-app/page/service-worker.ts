// Serves the page's own files without a network. service-worker-plugin.ts bundles this file.

import { clientsClaim } from 'workbox-core';
import { createHandlerBoundToURL, type PrecacheEntry, precacheAndRoute } from 'workbox-precaching';
import { NavigationRoute, registerRoute } from 'workbox-routing';
import { StaleWhileRevalidate } from 'workbox-strategies';

declare const BUILT_FILES: PrecacheEntry[];
declare const PUBLIC_PATHS: string[];
declare function skipWaiting(): Promise<void>;

/** The paths that other servers answer. The page answers every other link. */
const SERVER_PATHS = [/^\/(auth|db)([/?]|$)/];

precacheAndRoute(BUILT_FILES);
// A host may hide public files such as _redirects, so the download of a build must not depend on them.
registerRoute(
  ({ sameOrigin, url }) => sameOrigin && PUBLIC_PATHS.includes(url.pathname),
  new StaleWhileRevalidate(),
);
registerRoute(
  new NavigationRoute(createHandlerBoundToURL('/index.html'), { denylist: SERVER_PATHS }),
);

// Activate a build as soon as it is complete. Otherwise each reload shows the old build until all tabs have closed.
void skipWaiting();
clientsClaim();
