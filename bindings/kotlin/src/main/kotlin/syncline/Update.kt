package syncline

import kotlinx.serialization.KSerializer
import kotlinx.serialization.json.Json
import kotlinx.serialization.json.JsonElement
import kotlinx.serialization.serializer

/** Writes one change. It holds the replica's lock, so it can't suspend, and may use only its [Update]. */
fun interface Writer {
    fun Update.write()
}

/** The data types; see docs/types/README.md. */
enum class Type {
    G_COUNTER,
    PN_COUNTER,
    BOUNDED_COUNTER,
    LWW_REGISTER,
    MV_REGISTER,
    MAX_REGISTER,
    MIN_REGISTER,
    EW_FLAG,
    DW_FLAG,
    UNIQUES,
    HISTOGRAM,
    OR_SET,
    RW_SET,
    G_SET,
    LWW_MAP,
    OR_MAP,
    G_MAP,
    DOCUMENT,
    TEXT,
    LIST,
    ;

    internal val utf8 = name.lowercase().utf8()
}

/**
 * An open change. Reads see its writes. If the library refuses a step, the whole change fails, even if you
 * catch the exception.
 *
 * A `path` leads into maps by names, and into lists by positions. A value of the type `Any?` is null, a
 * string, a number, a boolean, a `JsonElement`, or a map or list of these.
 */
class Update internal constructor(private val pointer: Long, internal val format: Json) {
    private var thread: Thread? = Thread.currentThread()

    inline fun <reified T : Any> doc(key: String, pointer: String = ""): DocWriter<T> =
        doc(key, serializer(), pointer)

    fun <T : Any> doc(key: String, type: KSerializer<T>, pointer: String = ""): DocWriter<T> =
        DocWriter(this, key, pointer, SerialCodec(format, type))

    /** Like [doc], but reads and writes JSON text. */
    @JvmOverloads
    fun json(key: String, pointer: String = ""): DocWriter<String> = DocWriter(this, key, pointer, TextCodec)

    @JvmOverloads
    fun counter(key: String, vararg path: Any, type: Type = Type.PN_COUNTER) =
        CounterWriter(this, placeOf(key, path), type)

    /** Names a register, a flag, or a summary such as a histogram. */
    @JvmOverloads
    fun register(key: String, vararg path: Any, type: Type = Type.LWW_REGISTER) =
        RegisterWriter(this, placeOf(key, path), type)

    @JvmOverloads
    fun set(key: String, vararg path: Any, type: Type = Type.OR_SET) = SetWriter(this, placeOf(key, path), type)

    @JvmOverloads
    fun map(key: String, vararg path: Any, type: Type = Type.LWW_MAP) = MapWriter(this, placeOf(key, path), type)

    fun list(key: String, vararg path: Any) = ListWriter(this, placeOf(key, path))

    fun text(key: String, vararg path: Any) = TextWriter(this, placeOf(key, path))

    /** Returns the value of any type as plain JSON, or null. */
    fun get(key: String, vararg path: Any): JsonElement? =
        step { plainOf(Native.sl_peek_objects(it, placeOf(key, path)).decoded()) }

    /** Removes everything under a key. Concurrent writes of other replicas survive. */
    fun erase(key: String) = step { Native.sl_erase(it, key.utf8()) }

    /**
     * Writes a plain value of at most 16 KiB as a new document, and returns its key, which begins with [prefix]. If the
     * rules seal such keys, no user can change or erase it.
     */
    fun seal(prefix: String, value: Any?): String = step { Native.sl_seal(it, prefix.utf8(), jsonOf(value)).text() }

    /**
     * Writes each value to the key of its name, and keeps existing data. A list for a new key or a document needs a
     * type, as in the JSON `{"$types":{"or_set":["tea"]}}`.
     */
    fun merge(values: Map<String, Any?>) = step { Native.sl_merge_json(it, jsonOf(values)) }

    /** Makes the later steps recognise the objects in arrays by this member, instead of `id` and its like. */
    fun identifyBy(member: String) = step { Native.sl_doc_identified_by(it, member.utf8()) }

    /** Makes [Keyspace.agree] fail unless the lease still holds its key. */
    fun require(lease: Lease) = step { update -> lease.handle.use { Native.sl_require(update, it) } }

    internal fun <T> step(call: (update: Long) -> T): T {
        if (thread !== Thread.currentThread()) {
            fail(ErrorCode.CLOSED, "an update works only inside its block, and on the block's thread")
        }
        try {
            return call(pointer)
        } catch (error: AbortedException) {
            Native.sl_update_error(pointer) // Throws the reason.
            throw error
        }
    }

    internal fun end() {
        thread = null
    }
}

/** Runs an app's writer for the library, and keeps its exception away from native code. */
internal class Attempt(private val format: Json, private val writer: Writer) {
    /** What the last run has thrown. */
    var error: Throwable? = null
        private set

    /** Returns whether to commit. */
    fun run(pointer: Long): Boolean {
        val update = Update(pointer, format)
        val outer = running.get()
        running.set(true)
        try {
            error = runCatching { with(writer) { update.write() } }.exceptionOrNull()
        } finally {
            update.end()
            running.set(outer)
        }
        return error == null
    }

    companion object {
        private val running = ThreadLocal<Boolean?>()

        val isRunning get() = running.get() == true

        /** Refuses a call that would wait for the lock that this thread holds. */
        fun refuseInside() {
            if (isRunning) refuse("a block may use only its update: make this call after the block")
        }
    }
}
