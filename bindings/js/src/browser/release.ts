// Tabs of one origin may run different releases of this package. The newest of them runs the keeper.

/** `make web` writes the version of version.txt here, and into package.json. */
export const RELEASE = 'syncline@0.9.0';

/** A keeper lends nothing to a tab of an earlier release. Unlike PROTOCOL, this spares the other tabs. */
const OLDEST_VERSION = '0.8.0';

/** The number of the messages in messages.ts. Raise it when older tabs can't use a newer keeper. */
export const PROTOCOL = 1;

export function isNewer(release: string, than: string): boolean {
  return release.localeCompare(than, 'en', { numeric: true }) > 0;
}

export function isTooOld(release: string): boolean {
  return isNewer(`syncline@${OLDEST_VERSION}`, release);
}
