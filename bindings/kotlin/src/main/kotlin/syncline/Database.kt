package syncline

import kotlinx.coroutines.CoroutineScope
import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.SupervisorJob
import kotlinx.coroutines.cancel
import kotlinx.coroutines.flow.Flow
import kotlinx.coroutines.flow.emptyFlow
import kotlinx.coroutines.flow.first
import kotlinx.coroutines.launch
import kotlinx.serialization.json.JsonObject
import java.io.File
import java.util.concurrent.ConcurrentHashMap
import kotlin.time.Duration
import kotlin.time.Duration.Companion.milliseconds
import kotlin.time.Duration.Companion.seconds

/** How a database stands with its hub. docs/apps/delivery.md explains each [Delivery]. */
data class Status @JvmOverloads constructor(
    val deliveries: List<Delivery>,
    /** True if the token is missing, refused, or about to expire. */
    val needsLogin: Boolean,
    /** Why the last call of the token function gave no usable token, or null. */
    val loginError: Throwable?,
    /** The number of items in [Database.setAside]. */
    val setAside: Long = 0,
) {
    val isConnected: Boolean get() = deliveries.any { it.connected }

    /** The number of own changes that no hub is known to have. */
    val waiting: Long get() = deliveries.sumOf { it.waiting }

    /** Like the full `copy()`, but keeps [setAside]. Java has no default arguments. */
    fun copy(deliveries: List<Delivery>, needsLogin: Boolean, loginError: Throwable?): Status =
        Status(deliveries, needsLogin, loginError, setAside)
}

/**
 * One device's copy of the data, from [Syncline.open]. Any thread may use it and its objects.
 *
 * Suspending calls never block their thread. Waits have no timeout, so use `withTimeout`. Flows begin with
 * the present value, skip values for a slow collector, and complete when the database closes.
 */
class Database internal constructor(
    internal val replica: Replica,
    /** Null if the database was opened with neither a hub nor options for a node. */
    val node: Node?,
    token: (suspend () -> String)?,
) : AutoCloseable {
    private val scope = CoroutineScope(SupervisorJob() + Dispatchers.IO)
    private val keyspaces = ConcurrentHashMap<String, Keyspace>()
    private val lifecycle = Lifecycle()
    private val login = token?.let {
        Login(checkNotNull(node), replica.values(replica.watch("watch_login")) { needsLogin() }, lifecycle.isOnline, it)
    }

    /** Roles and invitations. */
    val grants = Grants(replica)

    init {
        if (node != null) launch { lifecycle.steer(node) }
        if (login != null) launch { login.run() }
    }

    /** Opens a keyspace, and creates it if it is new or was dropped. Doesn't wait for the hub. */
    suspend fun keyspace(name: String): Keyspace = replica.direct { pointer ->
        val handle = replica.own("database", Native.sl_keyspace_open(pointer, name.utf8()), Native::sl_keyspace_free)
        keyspaces.putIfAbsent(name, Keyspace(replica, name, handle))?.also { replica.close(handle) }
        keyspaces.getValue(name)
    }

    /** Removes a keyspace from this device, and sets its waiting work aside. Other replicas keep it. */
    suspend fun drop(keyspace: String) = replica.direct { Native.sl_keyspace_drop(it, keyspace.utf8()) }

    /** Like [drop], which fails on a hub unless another hub keeps the keyspace. [lastCopy] gives the data up. */
    suspend fun drop(keyspace: String, lastCopy: Boolean): Unit =
        replica.call("drop", "keyspace" to keyspace, "last_copy" to lastCopy)

    /** Opens the SQL tables of a JSON declaration; see docs/apps/queries.md. docs/c.md lists the [limits]. */
    @JvmOverloads
    suspend fun tables(name: String, declaration: String, limits: Map<String, Any> = emptyMap()): Tables =
        opening { Tables(replica, name, declaration, limits) }

    /** Starts to erase expired keys by these JSON rules; see docs/apps/expiry.md. */
    suspend fun startExpiry(rules: String): Expiry = opening { Expiry(replica, rules) }

    /** Creates an agreed keyspace, with this replica as its only voter; see docs/apps/agreed.md. */
    suspend fun found(keyspace: String) = replica.direct { Native.sl_found(it, keyspace.utf8()) }

    // ---- the app's lifecycle; these return at once ----

    /** Connects again after [background]. */
    fun foreground() {
        lifecycle.setForeground(true)
        networkChanged()
    }

    /** Syncs for up to five seconds, and then stays offline until [foreground] or [syncOnce]. */
    fun background() {
        replica.checkOpen()
        lifecycle.beginSync()
        lifecycle.setForeground(false)
        launch { if (node != null) syncOnce(5.seconds) }.invokeOnCompletion { lifecycle.endSync() }
    }

    /** Replaces the connections, which may have died with the old network. */
    fun networkChanged() {
        launch { node?.reconnect() }
        login?.hurry()
    }

    /** Frees the memory of caches. */
    fun lowMemory() {
        launch { replica.call<Unit>("trim_memory") }
    }

    private fun launch(work: suspend () -> Unit) = replica.checkOpen().let {
        scope.launch {
            try {
                work()
            } catch (_: SynclineException) {
                // The database has closed, or its store has stopped. Its status and its next call say so.
            }
        }
    }

    // ---- delivery; see docs/apps/delivery.md ----

    /** Sends and fetches all changes and files, also in the background. Returns when nothing is left. */
    suspend fun syncOnce(timeout: Duration): SyncResult {
        val sync = SyncOnce(this, node ?: refuse("this database has no hub: pass one to open()"), login)
        lifecycle.beginSync()
        try {
            return sync.run(timeout)
        } finally {
            lifecycle.endSync()
        }
    }

    suspend fun syncOnce(timeoutMillis: Long): SyncResult = syncOnce(timeoutMillis.milliseconds)

    suspend fun status(): Status = Status(deliveries(), needsLogin(), login?.error?.first(), countSetAside())

    fun statusFlow(): Flow<Status> = replica.values(
        replica.watch("watch_deliveries"),
        replica.watch("watch_login"),
        replica.watch("watch_set_aside"),
        login?.error ?: emptyFlow(),
    ) { status() }

    private suspend fun needsLogin(): Boolean = replica.call("needs_login")

    private suspend fun countSetAside(): Long = replica.call("count_set_aside")

    /** Returns whether this device's work is safe, whether its data is current, and what the user must do. */
    suspend fun summary(): SyncSummary = replica.call("summary")

    fun summaryFlow(): Flow<SyncSummary> = replica.values(replica.watch("watch_summary")) { summary() }

    /** Waits until this device has what its hubs have now, in all keyspaces. */
    suspend fun catchUp(): Unit = replica.await("catch_up_all", FOREVER)

    suspend fun deliveries(): List<Delivery> = replica.call("deliveries")

    fun deliveriesFlow(): Flow<List<Delivery>> = replica.values(replica.watch("watch_deliveries")) { deliveries() }

    /** Returns the keys that this device has changed and its hub lacks. A removed key is null. */
    suspend fun onlyHere(keyspace: String): JsonObject = replica.call("only_here", "keyspace" to keyspace)

    /** Sets the waiting work aside, and takes the hub's state. Returns [onlyHere] of the moment before. */
    suspend fun startOver(keyspace: String): JsonObject = replica.call("start_over", "keyspace" to keyspace)

    /** Like [startOver]. With [force], it goes on although the hub's data differs, and sets all values aside. */
    suspend fun startOver(keyspace: String, force: Boolean): JsonObject =
        replica.call("start_over", "keyspace" to keyspace, "force" to force)

    /** Asks the hubs, and returns what would be lost with this database. It is empty if they keep everything. */
    suspend fun lastCopies(withinMillis: Long): List<LastCopy> =
        replica.await("last_copies", "timeout_ms" to withinMillis)

    /** Gives up this copy of an agreed keyspace, and gets it from peers again. Returns the old data. */
    suspend fun rejoin(keyspace: String): JsonObject = replica.call("rejoin", "keyspace" to keyspace)

    /** Returns the changes that were set aside, oldest first. They stay until restored or dismissed. */
    suspend fun setAside(): List<SetAside> = replica.call("set_aside")

    fun setAsideFlow(): Flow<List<SetAside>> = replica.values(replica.watch("watch_set_aside")) { setAside() }

    /** Returns the bytes of one of the item's files. */
    suspend fun setAsideFile(item: SetAside, reference: String): ByteArray =
        replica.direct { Native.sl_set_aside_file(it, item.keyspace.utf8(), reference.utf8(), 0, Native.MAX) }

    /** Repeats the changes of an item as if they had arrived late, and removes the item. */
    @JvmOverloads
    suspend fun restore(id: Long, skipForbidden: Boolean = false, evenIfUncertain: Boolean = false): Unit =
        replica.call("restore", "id" to id, "skip_forbidden" to skipForbidden, "even_if_uncertain" to evenIfUncertain)

    suspend fun dismiss(id: Long): Unit = replica.call("dismiss", "id" to id)

    /** Returns the work of devices that this hub doesn't take. */
    suspend fun refusedWork(): List<RefusedWork> = replica.call("refused_work")

    /** Returns what is wrong now, and what is worth knowing. With only notices, the replica is healthy. */
    suspend fun findings(): List<Finding> = replica.call("findings")

    /** Returns whether this replica has its cluster's data, and takes writes. */
    suspend fun isReady(): Boolean = replica.call("ready")

    /** Returns each file of a keyspace that is here or is wanted. */
    suspend fun files(keyspace: String): List<FileStatus> = replica.call("files", "keyspace" to keyspace)

    // ---- the store ----

    /** Returns the replica's `id`, `keyspaces`, `members`, `health`, `metrics` and new `notices`. */
    suspend fun report(): JsonObject = replica.direct { Native.sl_status(it).decoded() }

    /** Adds a replica to the members that [Keyspace.awaitVersion] counts, or removes it. */
    suspend fun setMember(id: String, label: String, isListed: Boolean) =
        replica.direct { Native.sl_member(it, id.utf8(), label.utf8(), if (isListed) 1 else 0) }

    /** Copies the store to a new file, and attached files to `FILE-files`. Throws before the first sync. */
    suspend fun backup(file: File) = replica.direct { Native.sl_backup(it, file.path.utf8()) }

    /** With [force], also copies a new store that hasn't received its cluster's data yet. */
    suspend fun backup(file: File, force: Boolean): Unit =
        replica.call("backup", "path" to file.path, "force" to force)

    /** Removes erased values from the files. Returns how many changes stay whole, since they wait. */
    suspend fun purge(): Long = replica.direct(Native::sl_purge)

    /** Packs the documents of an older store into the compact [format] 7. */
    suspend fun convert(format: Int): Unit = replica.call("convert", "format" to format.toLong())

    /** Like [close], but doesn't block the thread. */
    suspend fun shutdown() = closeInBackground()

    /**
     * Ends all waits and flows, and releases the files. Later calls throw a [ClosedException].
     * Blocks until running updates have ended, and for up to a second while the last changes leave.
     */
    override fun close() {
        Attempt.refuseInside()
        scope.cancel()
        unpinned(replica::close)
    }
}
