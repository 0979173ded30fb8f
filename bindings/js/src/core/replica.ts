import type { Core } from './core.js';

/** A replica in an instance of the module. */
export interface ReplicaRef {
  readonly core: Core;
  /** The address of its C++ object. */
  readonly handle: number;
}

interface ReplicaCalls {
  replica_open_in_memory(): number;
  replica_close(replica: number): void;
}

/** Opens a replica that keeps its data in memory only. */
export function openInMemory(core: Core): ReplicaRef {
  return { core, handle: core.check(core.calls<ReplicaCalls>().replica_open_in_memory() || -1) };
}

/** Frees a replica. Call it once. Afterwards, calls on its keyspaces fail with `closed`. */
export function closeReplica({ core, handle }: ReplicaRef): void {
  if (!core.failure) core.calls<ReplicaCalls>().replica_close(handle);
}
