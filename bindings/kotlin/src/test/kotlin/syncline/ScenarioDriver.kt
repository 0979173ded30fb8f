@file:JvmName("ScenarioDriver")

package syncline.scenarios

import kotlinx.coroutines.CoroutineScope
import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.SupervisorJob
import kotlinx.coroutines.TimeoutCancellationException
import kotlinx.coroutines.channels.ReceiveChannel
import kotlinx.coroutines.flow.produceIn
import kotlinx.coroutines.runBlocking
import kotlinx.coroutines.withTimeout
import kotlinx.serialization.json.Json
import kotlinx.serialization.json.JsonElement
import kotlinx.serialization.json.JsonNull
import kotlinx.serialization.json.JsonObject
import kotlinx.serialization.json.encodeToJsonElement
import kotlinx.serialization.json.jsonArray
import kotlinx.serialization.json.jsonObject
import kotlinx.serialization.json.jsonPrimitive
import syncline.Change
import syncline.Database
import syncline.Expiry
import syncline.History
import syncline.Keyspace
import syncline.Lease
import syncline.Options
import syncline.Syncline
import syncline.SynclineException
import syncline.Type
import syncline.Update
import syncline.Writer
import syncline.elementOf
import syncline.whole
import java.io.File
import kotlin.time.Duration.Companion.minutes

/** One call of a scenario; see tests/scenarios/README.md. */
private class Step(val members: JsonObject) {
    operator fun get(name: String) = members[name]?.takeIf { it != JsonNull }?.jsonPrimitive?.content.orEmpty()

    fun int(name: String) = get(name).toInt()

    fun long(name: String) = get(name).toLong()

    val key = get("key")
    val value get() = members.getValue("value")
    val path: Array<Any> = listOfNotNull(members["child"]).toTypedArray()
    val type get() = Type.valueOf(get("type").uppercase())
    val writer = Writer { members.getValue("writes").jsonArray.forEach { write(Step(it.jsonObject)) } }
}

private fun Update.doc(s: Step) = doc<JsonElement>(s.key, s["pointer"]).also { identifyBy(s["identified_by"]) }

private fun Update.write(s: Step) = writes.getValue(s["call"])(s)

private fun Update.put(s: Step) {
    s.members["base"]?.let { doc(s).put(s.value, it) } ?: doc(s).put(s.value)
    for ((name, kind) in s.members["declared"]?.jsonObject.orEmpty()) {
        when (kind.jsonPrimitive.content) {
            "text" -> doc(s).makeText("/$name")
            "counter" -> doc(s).makeCounter("/$name")
            else -> doc(s).run {
                erase("/$name")
                set("/$name", whole(s.value.jsonObject[name]))
            }
        }
    }
}

/** Scenarios count code points, and Kotlin counts UTF-16. */
private fun splice(text: JsonElement?, s: Step, edit: (Int, Int, String) -> Unit) {
    val present = text?.jsonPrimitive?.content.orEmpty()
    val (begin, end) = listOf(s.int("at"), s.int("at") + s.int("erase")).map { count ->
        count + present.codePoints().limit(count.toLong()).filter { it > 0xFFFF }.count().toInt()
    }
    edit(begin, end - begin, s["text"])
}

private val writes: Map<String, Update.(Step) -> Unit> = mapOf(
    "erase" to { s -> erase(s.key) },
    "counter.add" to { s -> counter(s.key, *s.path, type = s.type).add(s.long("by")) },
    "register.set" to { s -> register(s.key, *s.path, type = s.type).set(s.value) },
    "flag.set" to { s -> register(s.key, *s.path, type = s.type).set(s.value) },
    "summary.add" to { s -> register(s.key, *s.path, type = s.type).set(s.value) },
    "set.add" to { s -> set(s.key, *s.path, type = s.type).add(s.value) },
    "set.erase" to { s -> set(s.key, *s.path, type = s.type).remove(s.value) },
    "map.set" to { s -> map(s.key, *s.path, type = s.type).put(s["name"], s.value) },
    "map.erase" to { s -> map(s.key, *s.path, type = s.type).remove(s["name"]) },
    "g_map.create" to { s -> merge(mapOf(s.key to mapOf("\$types" to mapOf("g_map" to mapOf(s["name"] to s.value))))) },
    "text.splice" to { s -> splice(get(s.key, *s.path), s, text(s.key, *s.path)::splice) },
    "text.assign" to { s -> text(s.key, *s.path).assign(s["text"]) },
    "text.mark" to { s -> text(s.key, *s.path).mark(s.int("begin"), s.int("end"), s["name"], s.value) },
    "list.insert" to { s -> list(s.key, *s.path).insert(s.int("at"), s.value) },
    "list.insert_text" to { s -> list(s.key, *s.path).insertObject(s.int("at"), Type.TEXT) },
    "list.set" to { s -> list(s.key, *s.path).set(s.int("at"), s.value) },
    "list.move" to { s -> list(s.key, *s.path).move(s.int("at"), s.int("to")) },
    "list.erase" to { s -> list(s.key, *s.path).removeAt(s.int("at")) },
    "doc.put" to { s -> put(s) },
    "doc.set" to { s -> doc(s).set("", s.value) },
    "doc.put_if_absent" to { s -> doc(s).putIfAbsent(s.value) },
    "doc.put_json" to { s -> json(s.key, s["pointer"]).put(s["text"]) },
    "doc.merge" to { s -> doc(s).merge(s.value) },
    "doc.merge_existing" to { s -> doc(s).mergeExisting(s.value) },
    "doc.patch" to { s -> doc(s).patch(s.value.jsonArray) },
    "doc.erase" to { s -> doc(s).erase() },
    "doc.insert" to { s -> doc(s).insert("", s.int("at"), s.value) },
    "doc.append" to { s -> doc(s).append("", s.value) },
    "doc.move" to { s -> doc(s).move("", s.int("at"), s.int("to")) },
    "doc.add" to { s -> doc(s).add("", s.long("by")) },
    "doc.splice" to { s -> splice(doc(s).get(), s) { at, erased, text -> doc(s).splice("", at, erased, text) } },
    "rights.give" to { s -> counter(s.key, *s.path).give(s["actor"], s.long("amount")) },
    "rights.take_over" to { s -> counter(s.key, *s.path).takeOver(s["actor"]) },
)

private class Driver(private val db: Database, private val expiry: Expiry) {
    // What a later call of the scenario needs.
    private lateinit var shop: Keyspace
    private lateinit var anchor: String
    private lateinit var history: History
    private lateinit var lease: Lease
    private lateinit var edit: String
    private var changes: ReceiveChannel<Change>? = null

    private suspend fun watch(s: Step) {
        changes?.cancel()
        val scope = CoroutineScope(SupervisorJob() + Dispatchers.IO)
        changes = shop.changes(s["prefix"]).produceIn(scope).apply { receive() }
    }

    private suspend fun query(s: Step) = db.tables("scenario", s.members["declaration"].toString()).use { tables ->
        tables.query<JsonObject>(s["sql"], s.value).map { it.values }
    }

    val calls = mapOf<String, suspend (Step) -> Any?>(
        "open" to { s -> db.keyspace(s["keyspace"]).also { shop = it }.awaitLoaded() },
        "update" to { s -> shop.update(write = s.writer) },
        "update_once" to { s -> shop.update(s["token"], s.writer) },
        "seed" to { s -> shop.seed(s.writer) },
        "agree" to { s -> shop.agree(s.writer) },
        "catch_up" to { shop.catchUp() },
        "get" to { s -> shop.get(s.key) },
        "keys" to { s -> shop.keys(s["prefix"]) },
        "doc.get" to { s -> shop.doc<JsonElement>(s.key, s["pointer"]).get() },
        "doc.json" to { s -> shop.json(s.key, s["pointer"]).get()?.let(Json.Default::parseToJsonElement) },
        "doc.conflicts" to { s -> shop.json(s.key).conflicts().map { it.pointer } },
        "doc.lost" to { s -> shop.json(s.key).conflicts().map { it.value } },
        "keys_with_conflicts" to { s -> shop.keysWithConflicts(s["prefix"]) },
        "doc.save" to { s -> shop.doc<JsonElement>(s.key, s["pointer"]).save(s.value, s.members["base"]) },
        "text.spans" to { s -> Json.encodeToJsonElement(shop.text(s.key).spans()) },
        "text.anchor" to { s -> anchor = shop.text(s.key).anchor(s.int("at")) },
        "text.find" to { s -> shop.text(s.key).find(anchor) },
        "text.type" to { s -> shop.text(s.key).history().also { history = it }.splice(s.int("at"), 0, s["text"]) },
        "text.undo" to { history.undo() },
        "actor" to { shop.rights("").actor() },
        "rights" to { s -> Json.encodeToJsonElement(shop.rights(s.key, *s.path).get()) },
        "rights.request" to { s -> shop.rights(s.key, *s.path).request(s.long("amount")) },
        "watch" to { s -> watch(s) },
        "watch.next" to { changes!!.receive().events.map { it.getValue("place").jsonArray[0] } },
        "query" to { s -> query(s) },
        "file.attach" to { s -> shop.attach(s["text"].toByteArray(), s["type"]) },
        "file.read" to { s -> shop.file(s["file"]).apply { fetch() }.read().decodeToString() },
        "file.state" to { s -> shop.file(s["file"]).status().state.name.lowercase() },
        "grants.set" to { s -> db.grants.set(s["keyspace"], s["user"], s["role"].ifEmpty { null }) },
        "grants.invite" to { s -> db.grants.invite(s["keyspace"], s["role"]).code },
        "grants.accept" to { s -> db.grants.accept(s["code"]).role },
        "grants.of" to { s -> db.grants.of(s["keyspace"]).members.associate { it.user to it.role } },
        "grants.mine" to { s -> db.grants.mine().find { it.keyspace == s["keyspace"] }?.role },
        "grants.delete" to { s -> db.grants.deleteKeyspace(s["keyspace"]) },
        "presence.set" to { s -> shop.setPresence(s.value) },
        "presence" to { shop.others().map { Json.parseToJsonElement(it.value) } },
        "hold" to { s -> lease = shop.hold(s.key, s.value, 1.minutes) },
        "release" to { lease.release() },
        "expiry.put" to { s -> expiry.put(shop, s.key, s.value.jsonObject, s.long("ttl_ms")) },
        "expiry.renew" to { s -> expiry.renew(shop, s.key, s.long("ttl_ms")) },
        "expiry.get" to { s -> expiry.get(shop, s.key) },
        "may_write" to { s -> shop.mayWrite(s.key) },
        "may_remove" to { s -> shop.mayRemove(s.key) },
        "seal" to { s ->
            var key = ""
            shop.update { key = seal(s["prefix"], s.value) }
            key
        },
        "edits.put" to { s -> edit = shop.update { doc(s).put(s.value) } },
        "edits.judged" to { shop.edits.awaitVerdict(edit)?.code },
        "edits.waiting" to { shop.edits.waiting().map { each -> each.rows.map(::membersOf) } },
        "edits.rejections" to { shop.edits.rejections().map { it.id } },
        "edits.dismiss" to { s -> shop.edits.dismiss(s["name"]) },
        "start_over" to { s -> db.startOver(s["keyspace"]) },
    ) + writes.mapValues { suspendingWrite }

    private val suspendingWrite: suspend (Step) -> Any? get() = { s -> shop.update { write(s) } }

    private fun membersOf(row: syncline.EditRow) = mapOf("key" to row.key, "old" to row.old, "new" to row.new)

    suspend fun answer(s: Step) = try {
        mapOf("result" to withTimeout(s.long("timeout_ms")) { calls.getValue(s["call"])(s) }.takeIf { it != Unit })
    } catch (_: TimeoutCancellationException) {
        mapOf("error" to "timeout")
    } catch (error: SynclineException) {
        mapOf("error" to error.code.name.lowercase(), "detail" to error.message)
    }
}

/** Usage: ScenarioDriver HUB_URL RULES_FILE. Makes the calls of scenarios with this package. */
fun main(arguments: Array<String>) = runBlocking {
    val token = System.getenv("SCENARIO_TOKEN_FILE")?.let(::File)
    val options = Options(replica = mapOf("judged" to listOf("judged/")))
    val login = token?.let { suspend { it.readText() } }
    Syncline.open(null, "scenarios", token?.nameWithoutExtension, arguments[0], options, login).use { db ->
        val driver = Driver(db, db.startExpiry(File(arguments[1]).readText()))
        println(elementOf(driver.calls.keys))
        for (line in generateSequence(::readlnOrNull)) {
            println(elementOf(driver.answer(Step(Json.parseToJsonElement(line).jsonObject))))
        }
    }
}
