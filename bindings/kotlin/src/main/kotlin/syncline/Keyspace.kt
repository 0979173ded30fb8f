package syncline

import kotlinx.coroutines.flow.Flow
import kotlinx.coroutines.flow.catch
import kotlinx.coroutines.flow.channelFlow
import kotlinx.coroutines.flow.transform
import kotlinx.coroutines.launch
import kotlinx.serialization.KSerializer
import kotlinx.serialization.Serializable
import kotlinx.serialization.json.JsonElement
import kotlinx.serialization.json.JsonNull
import kotlinx.serialization.json.JsonObject
import kotlinx.serialization.serializer
import java.io.InputStream
import kotlin.time.Duration

/** One change, with the [events] that docs/c.md describes. Pass its [version] as `since` to resume. */
@Serializable
data class Change(val version: String, val local: Boolean, val replayed: Boolean, val events: List<JsonObject>) {
    /** Whether the events have all that is there now. Clear what you mirror, and then apply them. */
    var snapshot: Boolean = false
        private set
}

/** What another replica shows; see docs/apps/presence.md. Its [name] is proven, and its [value] is JSON text. */
@Serializable
data class Presence(val name: String, val id: String, val value: String)

/** How far a version must have come; see docs/concepts/consistency.md. */
enum class Goal { HERE, DURABLE, MAJORITY, ALL, STABLE }

/** A set of keys that sync together. After a drop, calls fail until [Database.keyspace] opens it again. */
class Keyspace internal constructor(
    internal val replica: Replica,
    val name: String,
    internal val handle: Handle,
) {
    internal val named: Argument = "keyspace" to name

    /** The waiting edits and rejections, if the option `judged` covers this keyspace. */
    val edits = Edits(this)

    internal suspend fun <T> direct(call: (keyspace: Long) -> T): T = io { handle.use(call) }

    // ---- reading ----

    /** Names a typed document, or the place in it that a JSON Pointer names. */
    inline fun <reified T : Any> doc(key: String, pointer: String = ""): Doc<T> = doc(key, serializer(), pointer)

    fun <T : Any> doc(key: String, type: KSerializer<T>, pointer: String = ""): Doc<T> =
        Doc(this, key, pointer, SerialCodec(replica.format, type))

    /** Like [doc], but reads and writes JSON text, with all digits of its numbers. */
    @JvmOverloads
    fun json(key: String, pointer: String = ""): Doc<String> = Doc(this, key, pointer, TextCodec)

    /** Names a text under a key. [path] leads into maps and lists. For one in a document, see [Doc.text]. */
    fun text(key: String, vararg path: Any): Text = Text(this, key, placeOf(key, path), pointer = null)

    /** Names the rights of a bounded counter. */
    fun rights(key: String, vararg path: Any): Rights = Rights(this, listOf(key, *path))

    /** Returns the value of any type as plain JSON, or null. [path] leads into maps and lists. */
    suspend fun get(key: String, vararg path: Any): JsonElement? =
        direct { plainOf(Native.sl_objects(it, placeOf(key, path)).decoded()) }

    fun flow(key: String, vararg path: Any): Flow<JsonElement?> = values(key) { get(key, *path) }

    /** Returns up to [count] keys with a prefix, in byte order. For the next page, pass the last as [after]. */
    @JvmOverloads
    suspend fun keys(prefix: String = "", after: String? = null, count: Int = Int.MAX_VALUE): List<String> =
        direct { Native.sl_keys(it, prefix.utf8(), after?.plus('\u0000').orEmpty().utf8(), count.toLong()).decoded() }

    @JvmOverloads
    fun keysFlow(prefix: String = ""): Flow<List<String>> = values(prefix) { keys(prefix) }

    /** Returns the keys whose documents have conflicts, even erased ones. Reads only what has changed. */
    @JvmOverloads
    suspend fun keysWithConflicts(prefix: String = ""): List<String> =
        replica.call("keys_with_conflicts", named, "prefix" to prefix)

    /** Returns everything under the keys with a prefix, as of one moment. */
    @JvmOverloads
    suspend fun export(prefix: String = ""): JsonObject = direct { Native.sl_json(it, prefix.utf8()).decoded() }

    /** Returns the version that covers all changes here. */
    suspend fun version(): String = direct { Native.versionOf(it).text() }

    /**
     * Emits each change under the keys with a prefix, and skips none. Without [since], the first has only the
     * present version. Fails with `LIMIT` if the collector falls 16 MiB behind, and with `VERSION_TOO_OLD`
     * if [since] is too old or the keyspace is emptied. Fails with `INVALID_ARGUMENT` if the database lacks a part
     * of [since], as after a restore.
     */
    @JvmOverloads
    fun changes(prefix: String = "", since: String? = null): Flow<Change> = changesAfter(prefix, since, false)

    /** Like [changes], but if it can't tell what changed after [since], the first is a [Change.snapshot]. */
    @JvmOverloads
    fun changesOrSnapshot(prefix: String = "", since: String): Flow<Change> = changesAfter(prefix, since, true)

    private fun changesAfter(prefix: String, since: String?, orSnapshot: Boolean): Flow<Change> {
        val watched =
            replica.watch("watch", named, "prefix" to prefix, "since" to since.orEmpty(), "or_snapshot" to orSnapshot)
        val changes = watched.transform {
            if (it != JsonNull) emit(replica.resultOf<Change>(it))
            if (it == JsonNull && since == null) emit(Change(version(), false, false, emptyList()))
        }
        val untilDropped = channelFlow {
            replica.watch("watch_drop", named).collect {
                if (it != JsonNull) fail(ErrorCode.VERSION_TOO_OLD, "\"$name\" was emptied: read everything again")
                launch { changes.collect(::send) }
            }
        }
        return replica.untilClosed(untilDropped).catch {
            if (it !is Gap) throw it
            fail(ErrorCode.LIMIT, "changes came faster than they were collected: resume with `since`")
        }
    }

    internal fun <T> values(prefix: String, read: suspend () -> T): Flow<T> = replica.values(
        replica.watch("watch", named, "prefix" to prefix, "events" to false),
        replica.watch("watch_drop", named),
        read = read,
    )

    // ---- writing ----

    /**
     * Writes one atomic change, and returns its version. An exception in [write] cancels it.
     * The replica skips an update whose token [once] has succeeded recently.
     */
    @JvmOverloads
    suspend fun update(once: String? = null, write: Writer): String =
        direct { keyspace -> attempt(write) { Native.write(keyspace, once?.utf8(), it).text() } }

    /**
     * Adds to a counter without a commit, and returns its total with the adds that wait, and peers' adds.
     * After 100 ms, all sums of the keyspace become one change. An update of the keyspace, a wait for [Goal.DURABLE],
     * a stop of the node and closing write them at once. A kill loses them.
     */
    @JvmOverloads
    suspend fun addGathered(key: String, by: Long = 1): Long = direct { Native.sl_add_gathered(it, key.utf8(), by) }

    /** Like [update], but for defaults that exist once. Runs [write] twice; see docs/types/seeds.md. */
    suspend fun seed(write: Writer): String = direct { keyspace -> attempt(write) { Native.seed(keyspace, it).text() } }

    /** Like [update], but the voters decide, and [write] may run again. Cancelling doesn't undo it. */
    suspend fun agree(write: Writer): String = interruptibly {
        handle.use { keyspace -> attempt(write) { Native.agree(keyspace, it, Native.MAX).text() } }
    }

    /** Like [update], but returns what [write] returns. It saves the cost of the version. */
    internal suspend fun <T> write(write: Update.() -> T): T = direct { keyspace ->
        var result: T? = null
        attempt({ result = write() }) { Native.writeWithoutVersion(keyspace, it) }
        @Suppress("UNCHECKED_CAST")
        result as T
    }

    private inline fun <T> attempt(write: Writer, call: (Attempt) -> T): T {
        val attempt = Attempt(replica.format, write)
        try {
            return call(attempt)
        } catch (error: SynclineException) {
            throw attempt.error ?: error
        }
    }

    /** Waits until a key of an agreed keyspace is free, and holds it; see docs/apps/agreed.md. */
    suspend fun hold(key: String, value: Any?, ttl: Duration): Lease = hold(key, value, ttl.inWholeMilliseconds)

    suspend fun hold(key: String, value: Any?, ttlMillis: Long): Lease = opening(isWait = true) {
        Lease(replica, handle.use { Native.sl_hold(it, key.utf8(), jsonOf(value), ttlMillis, Native.MAX) })
    }

    /** Returns whether the access and the write rules allow writing a key. Works offline. */
    suspend fun mayWrite(key: String): Boolean = replica.call("may_write", named, "key" to key)

    suspend fun mayRemove(key: String): Boolean = replica.call("may_remove", named, "key" to key)

    // ---- delivery ----

    suspend fun delivery(): Delivery = replica.call("delivery", named)

    fun deliveryFlow(): Flow<Delivery> = replica.values(replica.watch("watch_deliveries")) { delivery() }

    /** Waits for the first sync. Fails at once if it can't come, as without access. */
    suspend fun awaitLoaded(): Unit = replica.await("wait_loaded", named, FOREVER)

    suspend fun awaitVersion(version: String, goal: Goal): Unit =
        replica.await("wait", named, "version" to version, "goal" to goal.name.lowercase(), FOREVER)

    /** Waits until so many hubs besides this replica have the version, and returns how many do. */
    suspend fun confirmHubs(version: String, hubs: Int): Int =
        replica.await("confirm_hubs", named, "version" to version, "hubs" to hubs, FOREVER)

    /** Waits for what a majority of the members has now. Without members, a device waits for what its hubs have. */
    suspend fun catchUp(): Unit = replica.await("catch_up", named, FOREVER)

    // ---- files; see docs/apps/attachments.md ----

    /** Stores a file, also offline. Returns its reference, which you write into a value as a whole string. */
    suspend fun attach(bytes: ByteArray, type: String): String =
        direct { Native.sl_attach(it, bytes, type.utf8()).text() }

    /** Like the other [attach], but reads piece by piece. Doesn't close the stream. */
    suspend fun attach(stream: InputStream, type: String): String = attachStream(this, stream, type)

    fun file(reference: String): Attachment = Attachment(this, reference)

    /** Waits until a hub has each file that was attached here. Fails at once if one is refused. */
    suspend fun awaitUploaded(): Unit = replica.await("uploaded", named, FOREVER)

    // ---- presence ----

    /** Shows up to 1 KiB of JSON to the connected replicas. Null ends this. */
    suspend fun setPresence(value: Any?) = direct { Native.sl_presence_set(it, value?.let(::jsonOf)) }

    suspend fun others(): List<Presence> = direct { Native.sl_presence(it).decoded() }

    fun othersFlow(): Flow<List<Presence>> = replica.values(replica.watch("watch_presence", named)) { others() }
}
