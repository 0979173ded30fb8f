package syncline

import kotlinx.coroutines.flow.Flow

/** Connects a database to its peers. An app rarely needs it, because [Database] logs in and pauses. */
class Node private constructor(private val replica: Replica, id: Long) {
    private val node = "node" to id

    /** Returns the node's own address, and each peer with its last error. */
    suspend fun peers(): NodePeers = replica.call("node_peers", node)

    /** Returns the connected nodes with their tags. A device needs `watch_nodes` to see all of them. */
    suspend fun nodes(): List<NodeInfo> = replica.call("node_list", node)

    /** Emits [nodes] now, and after each change of another node. */
    fun nodesFlow(): Flow<List<NodeInfo>> = replica.values(replica.watch("node_watch", node)) { nodes() }

    /** Replaces the tags of this node. Throws for more than 16 tags or 512 bytes. */
    suspend fun setTags(tags: Map<String, String>): Unit = replica.call("node_set_tags", node, "tags" to tags)

    /** Waits until this replica and its peers have exchanged what they had. Throws if the hubs deny own work. */
    suspend fun awaitSynced(): Unit = replica.await("node_wait", node, FOREVER)

    /** Like [awaitSynced]. Unless it is [strict], it leaves out files, and keyspaces that the hubs lack or deny. */
    suspend fun awaitSynced(strict: Boolean): Unit = replica.await("node_wait", node, "strict" to strict, FOREVER)

    /** Waits until the replica has its cluster's data. After [withinMillis], throws what is missing. */
    suspend fun awaitReady(withinMillis: Long): Unit =
        replica.await("node_wait_ready", node, "timeout_ms" to withinMillis)

    /** Gives the device a new token. Doesn't wait for hubs. */
    suspend fun logIn(token: String): Unit = replica.call("node_log_in", node, "token" to token)

    /** Reads the node's security files again. */
    suspend fun reload(): Unit = replica.call("node_reload", node)

    /** Stops dialling and missing a hub that is gone for good. */
    suspend fun forget(address: String): Unit = replica.call("node_forget", node, "address" to address)

    /** Lets this new hub begin a cluster. Returns false if it has found one. */
    suspend fun bootstrap(): Boolean = replica.call("node_bootstrap", node)

    /** Stops the node. Throws afterwards unless a hub has got this replica's writes in time. */
    suspend fun stop(withinMillis: Long): Unit = replica.call("node_stop", node, "within_ms" to withinMillis)

    /** Stops the node for good, so that peers forget it. Throws if data or a majority would be lost. */
    suspend fun leave(withinMillis: Long): Unit =
        replica.call("node_leave", node, "within_ms" to withinMillis)

    /** Like [leave]. With [force], it leaves even if data or a majority is lost. */
    suspend fun leave(withinMillis: Long, force: Boolean): Unit =
        replica.call("node_leave", node, "within_ms" to withinMillis, "force" to force)

    /** Closes all links until [resume]. Writing goes on. */
    suspend fun pause(): Unit = replica.call("node_pause", node)

    suspend fun resume(): Unit = replica.call("node_resume", node)

    /** Probes the links, and dials the hubs again meanwhile. */
    suspend fun reconnect(): Unit = replica.call("node_reconnect", node)

    /** Compares with all peers now, instead of at the next tick. */
    suspend fun syncNow(): Unit = replica.call("node_sync_now", node)

    /** Lets devices with these names bring this hub all that they have; see docs/operate/recovery.md. */
    suspend fun adopt(names: String, keyspace: String, durationMillis: Long): Unit = replica.call(
        "node_adopt", node, "names" to names, "keyspace" to keyspace, "duration_ms" to durationMillis,
    )

    /** Removes what a name wrote in a keyspace, on all replicas. Returns the number of values. */
    suspend fun eraseBy(name: String, keyspace: String): Long =
        replica.call("node_erase_by", node, "name" to name, "keyspace" to keyspace)

    internal companion object {
        fun start(replica: Replica, options: Map<String, Any?>, route: Route): Node {
            // The platform's choices give way to those in the options.
            val hasTrust = if (route.trust != null || "authority" !in options) 1L else 0L
            val hasProxy = if (route.proxy != null || "proxy" !in options) 1L else 0L
            val kept = Native.retain(route)
            val node = try {
                replica.handle.use { Native.startNode(it, jsonOf(options), kept, hasTrust, hasProxy) }
            } catch (error: Throwable) {
                Native.release(kept)
                throw error
            }
            replica.own("node", node) {
                Native.sl_node_stop(it)
                Native.release(kept)
            }
            return Node(replica, Native.nodeId(node))
        }
    }
}
