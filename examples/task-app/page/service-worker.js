// Stores all files of one build together, and serves them without asking the network.
// vite.config.ts defines CACHE and FILES.
addEventListener('install', (event) => {
  const requests = FILES.map((file) => new Request(file, { cache: 'reload' }));
  event.waitUntil(caches.open(CACHE).then((cache) => cache.addAll(requests)));
});

async function deleteOldBuilds() {
  // Caches are listed oldest first, and a later build may be installing.
  const builds = (await caches.keys()).filter((name) => name.startsWith('build-'));
  for (const name of builds.slice(0, builds.indexOf(CACHE))) await caches.delete(name);
}

addEventListener('activate', (event) => event.waitUntil(deleteOldBuilds()));

addEventListener('fetch', (event) => {
  const { origin, pathname } = new URL(event.request.url);
  if (origin !== location.origin || !FILES.includes(pathname)) return;
  event.respondWith(caches.match(pathname, { cacheName: CACHE }).then((copy) => copy ?? fetch(event.request)));
});
