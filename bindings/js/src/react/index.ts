// syncline/react: hooks that render a component again when its data changes.
export { useEntries, useKeys, usePresence, useStatus, useValue } from './data.js';
export { type QueryState, useQuery } from './query.js';
