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
    fun put(value: T) = writeTyped(value) { update, json -> Native.sl_doc_put(update, name, placeOf(""), json) }

    /** Like [Doc.putIfAbsent]. */
    fun putIfAbsent(value: T): Boolean =
        writeTyped(value) { update, json -> Native.sl_doc_put_if_absent(update, name, placeOf(""), json) } != 0L

    fun put(value: T, base: T) {
        save(value, base)
    }

    /** Like [Doc.save]. */
    fun save(value: T, base: T?): Boolean {
        val stored = peek()
        val rereader = rereaderOf(stored, codec.read(stored, key)?.let(codec::encode))
        val read = base?.let(codec::encode)?.utf8()
        return writeTyped(value, read) { update, json ->
            Native.saveDoc(update, name, placeOf(""), json, read, rereader) != 0L
        }
    }

    /** Like [Doc.edit]. */
    fun edit(change: (T) -> T): T? {
        val stored = peek()
        val old = codec.read(stored, key) ?: return null
        val base = codec.encode(old) // Before `change` can mutate it.
        val changed = change(old)
        writeTyped(changed) { update, json ->
            Native.editDoc(update, name, placeOf(""), json, base.utf8(), rereaderOf(stored, base))
        }
        return changed
    }

    /** Sets a place, even if it has this value already. That ends the conflicts there and below. */
    fun set(pointer: String, value: Any?) {
        val place = placeOf(pointer)
        writePlain(value) { update, json -> Native.sl_doc_set(update, name, place, json, null) }
    }

    /** Removes a place. Concurrent edits inside it become conflicts. */
    @JvmOverloads
    fun erase(pointer: String = "") = tx.step { Native.sl_doc_erase(it, name, placeOf(pointer)) }

    /** Applies a JSON Merge Patch: maps merge by key, and null erases one. Fails if the document is absent. */
    fun merge(patch: Any?) = writePlain(patch) { update, json -> Native.sl_doc_merge(update, name, placeOf(""), json) }

    /** Like [merge], but also fails if the place is an absent member. */
    fun mergeExisting(patch: Any?) =
        writePlain(patch) { update, json -> Native.sl_doc_merge_existing(update, name, placeOf(""), json) }

    /** Applies a JSON Patch. If a test in it fails, throws an [AbortedException]. */
    fun patch(operations: List<Any>) = tx.step { Native.sl_doc_patch(it, name, placeOf(""), jsonOf(operations)) }

    fun append(pointer: String, value: Any?) = insertAt(placeOf(pointer), Native.MAX, value)

    fun insert(pointer: String, at: Int, value: Any?) = insertAt(placeOf(pointer), at.toLong(), value)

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

    private fun insertAt(place: Utf8?, at: Long, value: Any?) =
        writePlain(value) { update, json -> Native.sl_doc_insert(update, name, place, at, json) }

    /** The class has [shown] the JSON that is [stored]. */
    private fun rereaderOf(stored: Utf8, shown: String?) =
        if (codec === TextCodec) null else Rereader(codec, key, stored, shown)

    private fun <R> writeTyped(value: T, base: Utf8? = null, call: (update: Long, json: Utf8) -> R): R {
        val json = codec.encode(value)
        return write(json.utf8(), codec.wholeParts(json) { (base ?: peek()).text().ifEmpty { null } }, call)
    }

    private fun writePlain(value: Any?, call: (update: Long, json: Utf8) -> Unit) =
        write(jsonOf(value), wholeParts(value), call)

    private fun <R> write(json: Utf8, whole: List<String>, call: (update: Long, json: Utf8) -> R): R = tx.step {
        if (whole.isNotEmpty()) Native.sl_doc_declare(it, jsonOf(whole.map { pointer -> listOf(pointer, "whole") }))
        call(it, json)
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
