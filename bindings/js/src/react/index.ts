// syncline/react: hooks that render a component again when its data changes.
export {
  useDelivery,
  useEntries,
  useGrants,
  useKeys,
  useMayRemove,
  useMayWrite,
  usePresence,
  useRejections,
  useSetAside,
  useStatus,
  useValue,
  useWaitingEdits,
} from './data.js';
export { type ShownFile, useFile } from './file.js';
export { type KeyspaceState, useKeyspace } from './keyspace.js';
export { type QueryState, useQuery } from './query.js';
