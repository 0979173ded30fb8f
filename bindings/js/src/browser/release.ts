// Tabs of one origin may run different releases of this package. The newest of them runs the keeper.

/** Names the version in package.json. A test checks that they agree. */
export const RELEASE = 'syncline@0.1.0';

/** The number of the messages in messages.ts. Raise it when older tabs can't use a newer keeper. */
export const PROTOCOL = 1;

export function isNewer(release: string, than: string): boolean {
  return release.localeCompare(than, 'en', { numeric: true }) > 0;
}
