// What a database keeps in localStorage. Workers have none, and it may be full, so all must work without it.

const PARKED_SLOTS_MAX = 4;

function read(name: string): string | undefined {
  try {
    return localStorage.getItem(name) ?? undefined;
  } catch {
    return undefined;
  }
}

function write(name: string, value: string | undefined): void {
  try {
    if (value === undefined) localStorage.removeItem(name);
    else localStorage.setItem(name, value);
  } catch {
    // The former value stays.
  }
}

/**
 * Stores the id of the journal, and returns the former one. So a later page notices an eviction, unless the browser
 * has cleared localStorage as well.
 */
export function exchangeMarker(key: string, store: string): string | undefined {
  const former = read(key);
  write(key, store);
  return former;
}

/** Returns the slots of the pages that went to the back/forward cache last. */
export function parkedSlots(key: string): number[] {
  return read(`${key}/parked`)?.split(',').map(Number) ?? [];
}

export function setParked(key: string, slot: number, isParked: boolean): void {
  const slots = parkedSlots(key).filter((each) => each !== slot);
  if (isParked) slots.push(slot);
  write(`${key}/parked`, slots.slice(-PARKED_SLOTS_MAX).join() || undefined);
}

/** Returns a function that tells whether the user has logged out since this call. */
export function markLogin(key: string): () => boolean {
  const name = `${key}/login`;
  write(name, read(name) ?? crypto.randomUUID());
  const login = read(name);
  return () => read(name) !== login;
}

export function removeMarkers(key: string): void {
  for (const suffix of ['', '/parked', '/login']) write(key + suffix, undefined);
}
