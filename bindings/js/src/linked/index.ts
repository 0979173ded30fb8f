export { type ConfirmOptions, type LinkedHost, LinkedKeyspace, type Reached } from './keyspace.js';
export type { Presence, PresenceValue, Visitor } from './presence.js';
export type { WaitOptions } from './waits.js';
