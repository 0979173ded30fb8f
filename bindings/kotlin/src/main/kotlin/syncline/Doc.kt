package syncline

import kotlinx.coroutines.flow.Flow
import kotlinx.serialization.SerialName
import kotlinx.serialization.Serializable
import kotlinx.serialization.json.JsonElement

/** A write that doesn't show, because of a concurrent write or erasure. */
@Serializable
data class Conflict(
    val pointer: String,
    val value: JsonElement,
    val writer: String,
    @SerialName("time_ms") val timeMs: Long? = null,
)

/** A document, or a place in one; see docs/types/document.md. Each write is a change of its own. */
class Doc<T : Any> internal constructor(
    private val keyspace: Keyspace,
    val key: String,
    private val pointer: String,
    private val codec: Codec<T>,
) {
    /** Returns null if the place is absent. Throws a [WrongTypeException] if the value isn't a [T]. */
    suspend fun get(): T? = keyspace.direct { codec.read(Native.sl_doc_get(it, key.utf8(), pointer.utf8OrNull()), key) }

    fun flow(): Flow<T?> = keyspace.values(key) { get() }

    /** Creates or replaces the value. This also removes the members that [T] lacks, so prefer [edit]. */
    suspend fun put(value: T) = update { put(value) }

    /** Writes a default, which yields to each concurrent write. Returns false if the place exists. */
    suspend fun putIfAbsent(value: T): Boolean = update { putIfAbsent(value) }

    /** Like [save], but doesn't tell whether the edit has lost to an erasure. */
    suspend fun put(value: T, base: T) = update { put(value, base) }

    /**
     * Saves a form: writes only what differs from [base], which [get] returned earlier. Returns false if the
     * place, or a part that you have edited, was erased since. That stays erased, your edit of it becomes a
     * conflict, and the rest is written. A number for a counter is an assignment.
     */
    suspend fun save(value: T, base: T?): Boolean = update { save(value, base) }

    /**
     * Writes only what [change] changes, and returns its result. Returns null if the place is absent. Like
     * [save], throws a [WrongTypeException] if the result wouldn't read back. A counter gets the difference
     * as an addition, so concurrent edits all count.
     */
    suspend fun edit(change: (T) -> T): T? = update { edit(change) }

    suspend fun erase() = update { erase() }

    /** Makes several edits of this document as one change. */
    suspend fun <R> update(write: DocWriter<T>.() -> R): R =
        keyspace.write { DocWriter(this, key, pointer, codec).write() }

    /** Returns the conflicts of the whole document. */
    suspend fun conflicts(): List<Conflict> = keyspace.direct { Native.sl_doc_conflicts(it, key.utf8()).decoded() }

    /** Names a string inside this place as a text, in which concurrent edits all count. */
    fun text(pointer: String): Text = Text(keyspace, key, placeOf(key, emptyArray()), this.pointer + pointer)
}

/** An empty array costs more than null on its way through JNI. */
internal fun String.utf8OrNull(): Utf8? = if (isEmpty()) null else utf8()
