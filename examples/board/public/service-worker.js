/** Lets the page open without a network. It serves the latest files, or their copies if the server fails or is slow. */

const FILES = ['./', 'style.css', 'bundle.js', 'frontends'].map((name) => new URL(name, location).href);
const PATIENCE_MS = 2000;

async function download(url) {
  const response = await fetch(url);
  if (!response.ok) throw new Error(`${url} returned ${response.status}`);
  await (await caches.open('board')).put(url, response.clone());
  return response;
}

async function serve(url, latest) {
  const late = new Promise((resolve) => setTimeout(resolve, PATIENCE_MS));
  return (await Promise.race([latest.catch(() => null), late])) ?? (await caches.match(url)) ?? fetch(url);
}

addEventListener('install', (event) => event.waitUntil(Promise.all(FILES.map(download))));

addEventListener('fetch', (event) => {
  const [url] = event.request.url.split(/[?#]/);
  if (FILES.includes(url)) event.respondWith(serve(url, download(url)));
});
