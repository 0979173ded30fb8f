// Remembers the id of the journal outside of IndexedDB, so that a later page notices an eviction.
// If the browser clears localStorage as well, the origin looks new, and nothing can tell.

/** Stores the id, or without one removes it. Returns the former id. */
export function exchangeMarker(key: string, store: string | undefined): string | undefined {
  let former: string | undefined;
  try {
    former = localStorage.getItem(key) ?? undefined;
    if (store === undefined) localStorage.removeItem(key);
    else if (store !== former) localStorage.setItem(key, store);
  } catch {
    // Workers have no localStorage, and it may be full. The database works without the marker.
  }
  return former;
}
