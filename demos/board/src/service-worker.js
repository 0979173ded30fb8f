// Keeps the files of the page, so that it loads without a network. Syncline keeps the data.
/* global FILES, VERSION -- vite.config.mts puts them before this script. */
const CACHE = `board-${VERSION}`;
const PATIENCE_MS = 3000;

async function dropOlderCaches() {
  for (const name of await caches.keys())
    if (name.startsWith('board-') && name !== CACHE) await caches.delete(name);
}

// An asset's name changes with its content. The page comes from the server if that answers in time.
async function answer(request, path) {
  const kept = await caches.match(path, { cacheName: CACHE });
  if (!kept) return fetch(request);
  if (path.startsWith('/assets/')) return kept;
  const late = new Promise((resolve) => setTimeout(resolve, PATIENCE_MS));
  const fresh = await Promise.race([fetch(request), late]).catch(() => undefined);
  return fresh?.status < 500 ? fresh : kept;
}

self.addEventListener('install', (event) =>
  event.waitUntil(caches.open(CACHE).then((cache) => cache.addAll(FILES))),
);
self.addEventListener('activate', (event) => event.waitUntil(dropOlderCaches()));
self.addEventListener('fetch', (event) => {
  const { origin, pathname } = new URL(event.request.url);
  if (origin === location.origin && FILES.includes(pathname))
    event.respondWith(answer(event.request, pathname));
});
