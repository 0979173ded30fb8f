@file:OptIn(ExperimentalSerializationApi::class)
@file:JvmName("Wholes")

package syncline

import kotlinx.serialization.ExperimentalSerializationApi
import kotlinx.serialization.SerialInfo
import kotlinx.serialization.descriptors.PolymorphicKind
import kotlinx.serialization.descriptors.SerialDescriptor
import kotlinx.serialization.descriptors.StructureKind
import kotlinx.serialization.descriptors.elementDescriptors
import kotlinx.serialization.json.Json
import kotlinx.serialization.json.JsonArray
import kotlinx.serialization.json.JsonElement
import kotlinx.serialization.json.JsonObject
import kotlinx.serialization.json.JsonPrimitive
import java.util.concurrent.ConcurrentHashMap

/**
 * Stores a class or a property as one value, which never merges by parts. Of two concurrent edits, one becomes a
 * conflict. Use it for values such as a pair of coordinates.
 */
@SerialInfo
@Target(AnnotationTarget.CLASS, AnnotationTarget.PROPERTY)
annotation class Whole

/** Like [Whole], for a map or a list in a value of the type `Any?`. */
fun whole(value: Any?): Any = WholeValue(value)

internal class WholeValue(val value: Any?)

private fun String.below(step: Any?) = "$this/${step.toString().replace("~", "~0").replace("/", "~1")}"

/** Returns the pointers of what [whole] has marked. */
internal fun wholeParts(value: Any?, pointer: String = ""): List<String> = when (value) {
    is WholeValue -> listOf(pointer)
    is JsonElement -> emptyList()
    is Array<*> -> wholeParts(value.asList(), pointer)
    is Collection<*> -> value.flatMapIndexed { at, each -> wholeParts(each, pointer.below(at)) }
    is Map<*, *> -> value.flatMap { (name, each) -> wholeParts(each, pointer.below(name)) }
    else -> emptyList()
}

/**
 * Finds what [Whole] has marked in the JSON of a class, and each sealed property that gets another subclass. A peer's
 * edit of the former subclass must not land in that one.
 */
internal class AnnotatedParts(private val format: Json, private val root: SerialDescriptor) {
    fun of(json: String, former: () -> String?): List<String> {
        if (!hasAny.getOrPut(root) { reaches(root, HashSet()) }) return emptyList()
        return find(root, Json.parseToJsonElement(json), former()?.let(Json::parseToJsonElement), "")
    }

    private fun reaches(type: SerialDescriptor, seen: MutableSet<SerialDescriptor>): Boolean {
        val parts = 0 until type.elementsCount
        if (type.annotations.hasWhole() || parts.any { type.getElementAnnotations(it).hasWhole() }) return true
        if (type.kind == PolymorphicKind.SEALED) return true
        return seen.add(type) && type.elementDescriptors.any { reaches(it, seen) }
    }

    private fun find(type: SerialDescriptor, json: JsonElement, former: JsonElement?, pointer: String): List<String> {
        val members = (former as? JsonObject).orEmpty()
        return when {
            json is JsonPrimitive -> emptyList()
            type.annotations.hasWhole() -> listOf(pointer)
            type.isInline -> findIn(type, 0, json, former, pointer)
            json is JsonArray && type.kind == StructureKind.LIST ->
                json.flatMapIndexed { at, each -> find(type.getElementDescriptor(0), each, null, pointer.below(at)) }
            json !is JsonObject -> emptyList()
            type.kind == StructureKind.MAP -> json.flatMap { (name, each) ->
                find(type.getElementDescriptor(1), each, members[name], pointer.below(name))
            }
            type.kind != PolymorphicKind.SEALED -> (0 until type.elementsCount).flatMap { at ->
                val name = nameOf(type, at)
                json[name]?.let { findIn(type, at, it, members[name], pointer.below(name)) }.orEmpty()
            }
            pointer.isNotEmpty() && hasOtherSubclass(json, members) -> listOf(pointer)
            else -> subclassOf(type, json)?.let { find(it, json, former, pointer) }.orEmpty()
        }
    }

    private fun findIn(
        type: SerialDescriptor,
        at: Int,
        json: JsonElement,
        former: JsonElement?,
        pointer: String,
    ): List<String> {
        val isMarked = json !is JsonPrimitive && type.getElementAnnotations(at).hasWhole()
        return if (isMarked) listOf(pointer) else find(type.getElementDescriptor(at), json, former, pointer)
    }

    private fun hasOtherSubclass(json: JsonObject, former: Map<String, JsonElement>) =
        json.entries.firstOrNull()?.let { (name, subclass) -> (former[name] ?: subclass) != subclass } == true

    private fun nameOf(type: SerialDescriptor, at: Int): String {
        val name = type.getElementName(at)
        return format.configuration.namingStrategy?.serialNameForJson(type, at, name) ?: name
    }

    /** The discriminator is the first member, whatever its name is. */
    private fun subclassOf(type: SerialDescriptor, json: JsonObject): SerialDescriptor? {
        val name = (json.values.firstOrNull() as? JsonPrimitive)?.content
        return type.getElementDescriptor(1).elementDescriptors.find { it.serialName == name }
    }

    private fun List<Annotation>.hasWhole() = any { it is Whole }

    private companion object {
        /** Spares the classes without such parts a second parse of their JSON. */
        val hasAny = ConcurrentHashMap<SerialDescriptor, Boolean>()
    }
}
