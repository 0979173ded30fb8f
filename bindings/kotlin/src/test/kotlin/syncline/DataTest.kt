package syncline

import kotlinx.coroutines.flow.first
import kotlinx.coroutines.flow.produceIn
import kotlinx.coroutines.flow.toList
import kotlinx.coroutines.runBlocking
import kotlinx.serialization.Serializable
import kotlinx.serialization.json.JsonPrimitive
import org.junit.Assert.assertArrayEquals
import org.junit.Assert.assertEquals
import org.junit.Assert.assertNull
import org.junit.Assert.assertSame
import org.junit.Test
import java.io.ByteArrayOutputStream
import java.io.File
import kotlin.concurrent.thread
import kotlin.random.Random

class DataTest : Case() {
    @Serializable
    data class Address(val city: String = "", val land: String)

    @Serializable
    data class Line(val id: Int, val tags: List<String> = emptyList())

    @Serializable
    data class Cart(val to: Address = Address(land = "NZ"), val lines: List<Line> = emptyList(), val tip: Int = 0)

    @Serializable
    data class Row(val key: String, val paid: Boolean, val lines: List<String>)

    private val declaration =
        """{"keyspaces":"shop","tables":{"orders":{"prefix":"","columns":["paid","lines","n"]}}}"""

    @Test fun `a gathered add returns the total, and a wait for the disk writes it`() = test {
        val shop = inMemory().keyspace("shop")
        assertEquals(listOf(1L, -4L), listOf(shop.addGathered("hits"), shop.addGathered("hits", -5)))
        shop.awaitVersion(shop.version(), Goal.DURABLE)
        assertEquals(JsonPrimitive(-4), shop.get("hits"))
    }

    @Test fun `an edit keeps the members that the class lacks`() = test {
        val shop = inMemory().keyspace("shop")
        shop.json("order").put("""{"status":"open","price":1.50}""")
        assertEquals(Order("paid"), shop.doc<Order>("order").edit { it.copy(status = "paid") })
        assertEquals("""{"price":1.50,"status":"paid"}""", shop.json("order").get())
        assertNull(shop.doc<Order>("absent").edit { it.copy(status = "paid") })
        assertEquals(listOf("order"), shop.keys())
    }

    @Test fun `an edit reaches into lists and objects that were only defaults`() = test {
        val shop = inMemory().keyspace("shop")
        shop.json("cart").put("""{"lines":[{"id":1},{"id":2,"new":true}]}""")
        shop.doc<Cart>("cart").edit {
            val (first, second) = it.lines
            it.copy(to = it.to.copy(city = "Nelson"), lines = listOf(second.copy(tags = listOf("gift")), first))
        }
        val lines = """[{"id":2,"new":true,"tags":["gift"]},{"id":1}]"""
        assertEquals("""{"lines":$lines,"to":{"city":"Nelson","land":"NZ"}}""", shop.json("cart").get())
    }

    @Serializable
    data class Check(val ok: Boolean = true)

    @Serializable
    data class Visit(
        val tags: Set<String> = emptySet(),
        val sizes: List<Float> = emptyList(),
        val checks: List<Check> = emptyList(),
        val last: Check = Check(),
        val place: Place = Place(),
        val id: Long = 0,
    )

    @Serializable
    data class Place(val city: String = "", val zip: String = "")

    @Test fun `an edit removes elements that the class shows otherwise than they are stored`() = test {
        val shop = inMemory().keyspace("shop")
        val checks = """[{"ok":true,"photo":"a"},{"ok":true},{"ok":true,"photo":"b"}]"""
        shop.json("visit").put("""{"tags":["a","x","x"],"sizes":[1.123456789,2.123456789],"checks":$checks}""")
        val visit = shop.doc<Visit>("visit")
        val edited = visit.edit {
            it.copy(tags = it.tags - "x", sizes = it.sizes.drop(1), checks = it.checks.dropLast(1))
        }
        assertEquals(edited, visit.get())
        assertEquals("[2.123456789]", shop.json("visit", "/sizes").get())
        assertEquals("""{"ok":true,"photo":"a"}""", shop.json("visit", "/checks/0").get())
    }

    @Test fun `an edit stores no default that it has left alone`() = test {
        val shop = inMemory().keyspace("shop")
        shop.json("visit").put("{}")
        shop.doc<Visit>("visit").edit { it.copy(place = it.place.copy(zip = "123")) }
        assertEquals("""{"place":{"zip":"123"}}""", shop.json("visit").get())
    }

    @Test fun `a put keeps all digits of a Long`() = test {
        val visit = inMemory().keyspace("shop").doc<Visit>("visit")
        for (id in listOf(1234567890123456789, 1234567890123456800)) {
            visit.put(Visit(id = id))
            assertEquals(id, visit.get()?.id)
        }
    }

    @Test fun `a query gives single values, and a default for NULL`() = test {
        val db = inMemory()
        db.keyspace("shop").json("a").put("""{"zip":"1"}""")
        val tables = db.tables("t", """{"keyspaces":"shop","tables":{"t":{"prefix":"","columns":["city","zip"]}}}""")
        assertEquals(listOf(Place(zip = "1")), tables.query<Place>("SELECT city, zip FROM t"))
        assertEquals(listOf(1), tables.query<Int>("SELECT count(*) FROM t"))
    }

    @Test fun `saving a form keeps what has changed since`() = test {
        val shop = inMemory().keyspace("shop")
        shop.json("order").put("""{"status":"open"}""")
        val order = shop.doc<Order>("order")
        val form = order.get()!!
        order.edit { it.copy(status = "paid") }
        order.put(form.copy(lines = listOf("tea")), base = form)
        assertEquals(Order("paid", listOf("tea")), order.get())
    }

    @Test fun `emoji and zeros survive in names, keys and values`() = test {
        val keys = listOf("a", "a\u0000b", "🍵", "🫖")
        Syncline.open(File(folder.root, "📁"), "app", user = "ädä").use { db ->
            for (key in keys) db.keyspace("🏪").doc<Order>(key).put(Order(key))
        }
        val shop = Syncline.open(File(folder.root, "📁"), "app", user = "ädä").kept().keyspace("🏪")
        assertEquals(keys, shop.keys())
        assertEquals(keys.drop(1).take(2), shop.keys(after = "a", count = 2))
        assertEquals(keys, keys.map { shop.doc<Order>(it).get()?.status })
    }

    @Test fun `each user has separate data`() = test {
        Syncline.open(folder.root, "app", user = "ada").kept().keyspace("shop").json("k").put("1")
        assertNull(Syncline.open(folder.root, "app", user = "bob").kept().keyspace("shop").json("k").get())
    }

    @Test fun `positions count UTF-16`() = test {
        val shop = inMemory().keyspace("shop")
        shop.doc<Order>("order").put(Order("open"))
        for (text in listOf(shop.text("note"), shop.doc<Order>("order").text("/note"))) {
            text.splice(0, 0, "🍵b")
            val anchor = text.anchor(3)
            text.history().use { history ->
                history.splice(2, 0, "🫖")
                history.mark(2, 4, "bold", true)
                assertEquals("🍵🫖b" to 5, text.get() to text.find(anchor))
                assertEquals(listOf(Span(2, 4, "bold", JsonPrimitive(true))), text.spans())
                fails<InvalidArgumentException> { text.splice(1, 0, "x") }
                assertEquals(2, history.undo())
                assertNull(history.undo())
            }
            assertEquals("🍵b", text.get())
        }
    }

    @Test fun `bad input throws typed exceptions, and writes nothing`() = test {
        val db = inMemory()
        val shop = db.keyspace("shop")
        val loop = mutableListOf<Any>().apply { add(this) }
        val wrong = listOf<suspend () -> Any?>(
            { shop.json("k").put("{") },
            { shop.json("k").put("") },
            { shop.json("k\ud83c").put("1") },
            { shop.doc<String>("k").put("\udf75") },
            { shop.doc<Double>("k").put(Double.NaN) },
            { shop.json("k", "no slash").get() },
            { shop.update { register("k").set(File("k")) } },
            { shop.update { json("k").merge(loop) } },
            { shop.update { text("k").splice(-1, 0, "x") } },
            { shop.update { text("k").splice(Int.MAX_VALUE, Int.MAX_VALUE, "x") } },
            { shop.update { json("k").apply { put("[]") }.insert("", -1, 1) } },
            { shop.keys(count = -1) },
            { shop.awaitVersion("no version", Goal.HERE) },
            { shop.changes(since = "no version").first() },
            { shop.file("no reference").read() },
            { shop.text("k").find("no anchor") },
            { db.tables("t", "[") },
            { db.tables("t", declaration).query<Row>("DROP TABLE orders") },
            { db.restore(-1) },
            { db.syncOnce(PATIENCE) },
            { Syncline.open(folder.root, "../app") },
            { Syncline.open(null, "app", hub = "nowhere") },
            { Syncline.open(null, "app") { "a token without a user" } },
            { Syncline.open(null, "app", options = Options(replica = mapOf("misspelt" to 1))) },
        )
        val codes = wrong.map { fails<SynclineException> { it() }.code }
        assertEquals(emptyList<Any>(), codes.withIndex().filter { it.value != ErrorCode.INVALID_ARGUMENT })
        fails<SynclineException> { shop.json("k").put("[".repeat(100_000) + "]".repeat(100_000)) }
        assertEquals(emptyList<String>(), shop.keys())

        shop.json("k").put("[1]")
        fails<WrongTypeException> { shop.doc<Order>("k").get() }
        fails<WrongTypeException> { shop.update { counter("k", type = Type.TEXT).add(1) } }
    }

    @Test fun `the codes are those of the header`() {
        val header = Regex("""\n  sl_(\w+) = (\d+)""").findAll(File(System.getenv("SYNCLINE_HEADER")).readText())
        val codes = header.associate { it.groupValues[2].toInt() to it.groupValues[1].uppercase() } - 0
        assertEquals(codes, ErrorCode.entries.associate { it.ordinal + 1 to it.name })
    }

    @Test fun `an exception cancels an update, and comes out unchanged`() = test {
        val shop = inMemory().keyspace("shop")
        val thrown = object : Error() {}
        val caught = fails<Error> {
            shop.update {
                counter("n").add(1)
                throw thrown
            }
        }
        assertSame(thrown, caught)
        assertNull(shop.get("n"))
    }

    @Test fun `an update refuses other calls, other threads and later use`() = test {
        val db = inMemory()
        val shop = db.keyspace("shop")
        val tables = db.tables("t", declaration)
        lateinit var escaped: CounterWriter
        var onOtherThread: Throwable? = null
        shop.update {
            escaped = counter("n").apply { add(1) }
            fails<InvalidArgumentException> { runBlocking { shop.get("n") } }
            fails<InvalidArgumentException> { Java.await { shop.get("n") } }
            fails<InvalidArgumentException> { db.close() }
            tables.close()
            thread { onOtherThread = runCatching { escaped.add(1) }.exceptionOrNull() }.join()
        }
        fails<ClosedException> { throw onOtherThread!! }
        fails<ClosedException> { escaped.add(1) }
        assertEquals(JsonPrimitive(1), shop.get("n"))
    }

    @Test fun `a flow begins with the present value, and a slow collector skips`() = test {
        val order = inMemory().keyspace("shop").doc<Int>("n")
        val seen = mutableListOf<Int?>()
        order.flow().first {
            seen += it
            if (it == null) repeat(100) { number -> order.put(number) }
            it == 99
        }
        assertEquals(listOf(null, 99), seen)
    }

    @Test fun `changes begin with a snapshot if they cannot resume`() = test {
        val shop = inMemory().keyspace("shop")
        shop.json("a").put("1")
        val known = shop.version()
        shop.json("b").put("2")
        val other = inMemory().keyspace("shop")
        other.json("c").put("3")
        val foreign = other.version()

        val refused = fails<SynclineException> { shop.changes(since = foreign).first() }
        assertEquals(ErrorCode.INVALID_ARGUMENT, refused.code)
        val all = shop.changesOrSnapshot(since = foreign).first()
        assertEquals(true, all.snapshot)
        assertEquals(listOf("""["a"]""", """["b"]"""), all.events.map { it["place"].toString() })
        val resumed = shop.changesOrSnapshot(since = known).first()
        assertEquals(false, resumed.snapshot)
        assertEquals("""["b"]""", resumed.events.single()["place"].toString())
    }

    @Test fun `changes resume from a version, and fail when the collector lags`() = test {
        val db = inMemory()
        val shop = db.keyspace("shop")
        val start = shop.changes().first().version
        shop.json("a").put("1")
        assertEquals("""["a"]""", shop.changes(since = start).first().events.single()["place"].toString())

        val text = shop.doc<String>("large")
        fails<LimitException> {
            shop.changes().collect { if (it.events.isEmpty()) repeat(400) { n -> text.put("$n".padEnd(100_000, 'x')) } }
        }
        val dropped = fails<SynclineException> { shop.changes().collect { db.drop("shop") } }
        assertEquals(ErrorCode.VERSION_TOO_OLD, dropped.code)
        assertSame(shop, db.keyspace("shop"))
        assertEquals(emptyList<String>(), shop.keys())
    }

    @Test fun `a live query follows random edits`() = test {
        val db = inMemory()
        val shop = db.keyspace("shop")
        val tables = db.tables("t", declaration)
        val sql = "SELECT key, paid, lines FROM orders WHERE n > ? ORDER BY n, key"
        val results = tables.live<Row>(sql, 2).produceIn(this)
        assertEquals(emptyList<Row>(), results.receive())
        val random = Random(1)
        var last = emptyList<Row>()
        repeat(60) {
            shop.update {
                repeat(3) {
                    val order = """{"paid":${random.nextBoolean()},"lines":["$it"],"n":${random.nextInt(9)}}"""
                    json("${random.nextInt(20)}").put(order)
                }
            }
            val expected = tables.query<Row>(sql, 2)
            while (last != expected) last = results.receive()
        }
        assertEquals(setOf(true, false), last.map { it.paid }.toSet())
        fails<WrongTypeException> { tables.query<Order>(sql, 2) }
        tables.close()
        for (rows in results) assertEquals(last, rows)
        fails<ClosedException> { tables.live<Row>(sql, 2).toList() }
    }

    @Test fun `a file passes through streams`() = test {
        val db = inMemory()
        val bytes = Random(1).nextBytes(2_500_000)
        val file = db.keyspace("shop").run { file(attach(bytes.inputStream(), "image/png")) }
        file.copyTo(db.keyspace("other"))
        val copy = ByteArrayOutputStream().also { db.keyspace("other").file(file.reference).copyTo(it) }
        assertArrayEquals(bytes, copy.toByteArray())
        assertArrayEquals(bytes.copyOfRange(5, 8), file.read(5, 3))
        assertEquals(FileState.UNSENT, file.statusFlow().first().state)
    }

    @Test fun `a backup opens, and trimming keeps the data`() = test {
        val db = Syncline.open(folder.root, "app").kept()
        db.keyspace("shop").json("k").put("1")
        db.lowMemory()
        db.replica.call<Unit>("trim_memory")
        assertEquals(0, db.purge())
        db.convert(7)
        db.backup(File(folder.root, "copy.db"))
        for (each in listOf(db, Syncline.open(folder.root, "copy").kept())) {
            assertEquals("1", each.keyspace("shop").json("k").get())
        }
    }
}
