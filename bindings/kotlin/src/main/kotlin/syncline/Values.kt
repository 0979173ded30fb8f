package syncline

import kotlinx.serialization.KSerializer
import kotlinx.serialization.builtins.nullable
import kotlinx.serialization.json.Json
import kotlinx.serialization.json.JsonArray
import kotlinx.serialization.json.JsonElement
import kotlinx.serialization.json.JsonNull
import kotlinx.serialization.json.JsonObject
import kotlinx.serialization.json.JsonPrimitive
import kotlinx.serialization.json.jsonObject
import kotlinx.serialization.serializer

internal typealias Utf8 = ByteArray

/** Reads the JSON of the library, to which later versions add members. */
internal val libraryJson = Json { ignoreUnknownKeys = true }

/** Refuses half a surrogate pair, which `toByteArray()` would silently turn into '?'. */
internal fun String.utf8(): Utf8 = try {
    if (any(Char::isSurrogate)) encodeToByteArray(throwOnInvalidSequence = true) else toByteArray()
} catch (error: CharacterCodingException) {
    refuse("a string has half of a surrogate pair: cut strings only between characters", error)
}

internal fun Utf8.text(): String = String(this, Charsets.UTF_8)

internal inline fun <reified T> Utf8.decoded(): T = libraryJson.decodeFromString(text())

private const val DEPTH_MAX = 512

/** Converts null, strings, numbers, booleans, enums and JSON elements, and maps, lists and arrays of them. */
internal fun elementOf(value: Any?, depth: Int = 0): JsonElement = when {
    depth > DEPTH_MAX -> refuse("a value has more than $DEPTH_MAX levels, or contains itself")
    value == null -> JsonNull
    value is JsonElement -> value
    value is WholeValue -> elementOf(value.value, depth + 1)
    value is String -> JsonPrimitive(value)
    value is Number -> JsonPrimitive(value)
    value is Boolean -> JsonPrimitive(value)
    value is Enum<*> -> libraryJson.encodeToJsonElement(serializer(value.declaringJavaClass), value)
    value is Array<*> -> elementOf(value.asList(), depth)
    value is Collection<*> -> JsonArray(value.map { elementOf(it, depth + 1) })
    value is Map<*, *> && value.keys.all { it is String } ->
        JsonObject(value.entries.associate { it.key as String to elementOf(it.value, depth + 1) })
    else -> refuse("a ${value.javaClass.name} isn't plain JSON: convert it with Json.encodeToJsonElement()")
}

internal fun jsonOf(value: Any?): Utf8 = elementOf(value).toString().utf8()

internal fun placeOf(key: String, path: Array<out Any>): Utf8 = jsonOf(listOf(key, *path))

/** Returns the plain value of the objects at a place, which the library lists by their types. */
internal fun plainOf(objects: JsonObject): JsonElement? {
    fun plain(value: JsonElement): JsonElement = when (value) {
        is JsonPrimitive -> value
        is JsonArray -> JsonArray(value.map(::plain))
        is JsonObject -> value[TYPES]?.let { plainOf(it.jsonObject) }
            ?: JsonObject(value.mapValues { plain(it.value) })
    }
    if (objects.size > 1) return JsonObject(mapOf(TYPES to objects))
    return objects["document"] ?: objects.values.firstOrNull()?.let(::plain)
}

private const val TYPES = "\$types"

/** Converts between the values of a program and the JSON text of a document. */
internal interface Codec<T : Any> {
    fun encode(value: T): String

    fun decode(json: String, key: String): T?

    /** Returns the pointers of the parts that are one value each, in JSON from [encode] that follows [former]. */
    fun wholeParts(json: String, former: () -> String?): List<String> = emptyList()

    /** Returns null for an absent place. */
    fun read(json: Utf8, key: String): T? = if (json.isEmpty()) null else decode(json.text(), key)
}

internal object TextCodec : Codec<String> {
    override fun encode(value: String) = value

    override fun decode(json: String, key: String) = json
}

internal class SerialCodec<T : Any>(private val format: Json, private val type: KSerializer<T>) : Codec<T> {
    override fun encode(value: T): String = try {
        // The serializer of JSON elements would round long numbers.
        if (value is JsonElement) value.toString() else format.encodeToString(type, value)
    } catch (error: IllegalArgumentException) {
        refuse("can't write a ${type.descriptor.serialName}: ${error.message}", error)
    }

    override fun wholeParts(json: String, former: () -> String?) =
        AnnotatedParts(format, type.descriptor).of(json, former)

    override fun decode(json: String, key: String): T? = try {
        format.decodeFromString(type.nullable, json)
    } catch (error: IllegalArgumentException) {
        fail(ErrorCode.WRONG_TYPE, "\"$key\" isn't a ${type.descriptor.serialName}: ${error.message}", error)
    }
}
