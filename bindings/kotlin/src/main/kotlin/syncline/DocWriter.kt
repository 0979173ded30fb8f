package syncline

/** A document, or a place in one, during an update. Each `pointer` is a JSON Pointer from this place. */
class DocWriter<T : Any> internal constructor(
    private val tx: Update,
    private val key: String,
    private val root: String,
    private val codec: Codec<T>,
) {
    private val name = key.utf8()

    private fun placeOf(pointer: String): Utf8? {
        if (pointer.isNotEmpty() && pointer[0] != '/') refuse("the pointer \"$pointer\" must begin with '/'")
        return (if (pointer.isEmpty()) root else root + pointer).utf8OrNull()
    }

    fun get(): T? = codec.read(peek(), key)

    /** Like [Doc.put]. */
    fun put(value: T) = tx.step { Native.sl_doc_put(it, name, placeOf(""), codec.encode(value).utf8()) }

    fun put(value: T, base: T) {
        save(value, base)
    }

    /** Like [Doc.save]. */
    fun save(value: T, base: T?): Boolean {
        val stored = peek()
        return write(value, base?.let(codec::encode), stored, codec.read(stored, key)?.let(codec::encode))
    }

    /** Like [Doc.edit]. */
    fun edit(change: (T) -> T): T? {
        val stored = peek()
        val old = codec.read(stored, key) ?: return null
        val base = codec.encode(old) // Before `change` can mutate it.
        return change(old).also { write(it, base, stored, base) }
    }

    /** Sets a place, even if it has this value already. That ends a conflict. */
    fun set(pointer: String, value: Any?) =
        tx.step { Native.sl_doc_set(it, name, placeOf(pointer), jsonOf(value), null) }

    /** Removes a place. This wins against concurrent edits inside it. */
    @JvmOverloads
    fun erase(pointer: String = "") = tx.step { Native.sl_doc_erase(it, name, placeOf(pointer)) }

    /** Applies a JSON Merge Patch: maps merge by key, and null erases one. Fails if the document is absent. */
    fun merge(patch: Any?) = tx.step { Native.sl_doc_merge(it, name, placeOf(""), jsonOf(patch)) }

    /** Like [merge], but also fails if the place is an absent member. */
    fun mergeExisting(patch: Any?) = tx.step { Native.sl_doc_merge_existing(it, name, placeOf(""), jsonOf(patch)) }

    /** Applies a JSON Patch. If a test in it fails, throws an [AbortedException]. */
    fun patch(operations: List<Any>) = tx.step { Native.sl_doc_patch(it, name, placeOf(""), jsonOf(operations)) }

    fun append(pointer: String, value: Any?) =
        tx.step { Native.sl_doc_insert(it, name, placeOf(pointer), Native.MAX, jsonOf(value)) }

    fun insert(pointer: String, at: Int, value: Any?) =
        tx.step { Native.sl_doc_insert(it, name, placeOf(pointer), at.toLong(), jsonOf(value)) }

    /** Moves an element of an array, so that its position is [to] afterwards. */
    fun move(pointer: String, from: Int, to: Int) =
        tx.step { Native.sl_doc_move(it, name, placeOf(pointer), from.toLong(), to.toLong()) }

    /** Makes an integer a counter, so that concurrent additions all count. So do later calls of [edit]. */
    fun makeCounter(pointer: String) = tx.step { Native.sl_doc_make(it, name, placeOf(pointer), "counter".utf8()) }

    /** Makes a string a text, so that concurrent edits all count. */
    fun makeText(pointer: String) = tx.step { Native.sl_doc_make(it, name, placeOf(pointer), "text".utf8()) }

    /** Adds to an integer, and makes it a counter. */
    fun add(pointer: String, by: Long) = tx.step { Native.sl_doc_add(it, name, placeOf(pointer), by) }

    /** Edits a string, and makes it a text. Positions count UTF-16 units. */
    fun splice(pointer: String, at: Int, erased: Int, inserted: String) =
        tx.step { Native.sl_doc_splice(it, name, placeOf(pointer), at.toLong(), erased.toLong(), inserted.utf8()) }

    /** Like [TextWriter.mark]. */
    @JvmOverloads
    fun mark(pointer: String, begin: Int, end: Int, attribute: String, value: Any?, expand: Expand = Expand.AFTER) =
        tx.step {
            val (from, to) = begin.toLong() to end.toLong()
            Native.sl_doc_mark(it, name, placeOf(pointer), from, to, attribute.utf8(), jsonOf(value), expand.utf8)
        }

    private fun peek() = tx.step { Native.sl_doc_peek(it, name, placeOf("")) }

    /** Saves a value. The class has [shown] the JSON that is [stored]. */
    private fun write(value: T, base: String?, stored: Utf8, shown: String?): Boolean {
        val json = codec.encode(value).utf8()
        val rereader = if (codec === TextCodec) null else Rereader(codec, key, stored, shown)
        return tx.step { Native.saveDoc(it, name, placeOf(""), json, base?.utf8(), rereader) } != 0L
    }
}

/** Tells the library how a class shows some JSON, so that it can check a save. */
internal class Rereader<T : Any>(
    private val codec: Codec<T>,
    private val key: String,
    private val stored: Utf8,
    private val shown: String?,
) {
    /** Returns '+' and the JSON of the class, or '-' and the reason why [json] doesn't fit. */
    fun run(json: Utf8): Utf8 = runCatching {
        val known = shown?.takeIf { json.contentEquals(stored) }
        "+${known ?: codec.read(json, key)?.let(codec::encode)}".utf8()
    }.getOrElse { "-${it.message}".toByteArray() }
}
