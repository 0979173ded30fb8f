@file:OptIn(ExperimentalSerializationApi::class, ExperimentalTime::class)

package syncline

import kotlinx.serialization.ExperimentalSerializationApi
import kotlinx.serialization.SerialName
import kotlinx.serialization.Serializable
import kotlinx.serialization.json.JsonNames
import org.junit.Assert.assertEquals
import org.junit.Assert.assertFalse
import org.junit.Assert.assertNull
import org.junit.Assert.assertTrue
import org.junit.Test
import kotlin.random.Random
import kotlin.time.ExperimentalTime
import kotlin.time.Instant

/** Without a concurrent edit, a save that succeeds reads back as what was saved. */
class SavesTest : Case() {
    @Serializable
    sealed interface Payment

    @Serializable
    @SerialName("cash")
    data class Cash(val fee: Int = 0) : Payment

    @Serializable
    @SerialName("card")
    data class Card(val fee: Int, val bank: String? = null) : Payment

    @Serializable
    data class Visit(val at: Instant? = null, @JsonNames("title") val name: String = "", val fee: Float = 0f)

    @Serializable
    data class Site(
        @JsonNames("serial") val number: Long = 0,
        val payment: Payment = Cash(),
        val dates: Set<Instant> = emptySet(),
        val visits: List<Visit> = emptyList(),
    )

    @Serializable
    @Whole
    data class Geo(val lat: Int = 1, val lng: Int = 2)

    @Serializable
    data class Size(val width: Int = 1, val height: Int = 2)

    @Serializable
    data class Shelf(
        val geos: Map<String, List<Geo>> = mapOf("a/b" to listOf(Geo())),
        @Whole val size: Size = Size(),
        val free: Size = Size(),
        val stock: Int = 10,
    )

    private fun Random.number() = 1790123456789012000 + nextInt(3) * 10

    private fun Random.day() = "2026-05-0${nextInt(1, 4)}T10:00:00"

    private fun Random.date() = '"' + day() + listOf("Z", "+00:00", ".000Z").random(this) + '"'

    private fun Random.some(vararg members: String) = members.filter { nextBoolean() }.joinToString(",", "{", "}")

    private fun Random.storedVisit() = some(
        "\"at\":${if (nextInt(4) == 0) "null" else date()}",
        "\"title\":\"${nextInt(2)}\"",
        "\"fee\":${nextInt(3)}.123456789",
        "\"unknown\":\"\"",
    )

    private fun Random.storedSite() = some(
        "\"${listOf("number", "serial").random(this)}\":${number()}",
        "\"payment\":{\"type\":\"cash\"}",
        "\"dates\":${List(nextInt(4)) { date() }}",
        "\"visits\":${List(nextInt(5)) { storedVisit() }}",
    )

    private fun <T> Random.rarely(old: T, new: T) = if (nextInt(4) == 0) new else old

    private fun Random.varied(site: Site) = Site(
        rarely(site.number, number()),
        rarely(site.payment, Card(0)),
        site.dates.filter { nextInt(3) > 0 }.toSet() + rarely(emptySet(), setOf(Instant.parse(day() + "Z"))),
        (site.visits.filter { nextInt(4) > 0 } + rarely(emptyList(), listOf(Visit())))
            .map { Visit(rarely(it.at, null), rarely(it.name, "new"), rarely(it.fee, 0.1f)) }
            .let { rarely(it, it.asReversed()) },
    )

    @Test fun `generated values read back`() = test {
        val shop = inMemory().keyspace("shop")
        repeat(400) { seed ->
            val random = Random(seed)
            val stored = random.storedSite().takeIf { seed % 7 > 0 }?.also { shop.json("$seed").put(it) }
            val site = shop.doc<Site>("$seed")
            val base = site.get()
            val wanted = random.varied(base ?: Site())
            runCatching {
                when (seed % 4) {
                    0 -> site.put(wanted)
                    1 -> site.put(wanted, base ?: Site())
                    2 -> site.edit { wanted } ?: site.put(wanted)
                    else -> assertTrue(site.save(wanted, base))
                }
            }.onFailure { throw AssertionError("$stored to $wanted", it) }
            assertEquals(stored, wanted, site.get())
        }
    }

    @Test fun `an edit of a renamed property keeps the stored name and unknown members`() = test {
        val shop = inMemory().keyspace("shop")
        shop.json("visit").put("""{"title":"old","unknown":"old"}""")
        shop.doc<Visit>("visit").edit { it.copy(name = "new") }
        assertEquals("""{"title":"new","unknown":"old"}""", shop.json("visit").get())
    }

    @Test fun `a save tells that it has lost to an erasure`() = test {
        val shop = inMemory().keyspace("shop")
        assertFalse(shop.doc<Order>("order").save(Order("paid"), Order("open")))
        assertFalse(shop.json("order").save("""{"n":2}""", """{"n":1}"""))
        assertNull(shop.json("order").get())
        assertTrue(shop.doc<Order>("order").save(Order("paid"), null))
        assertEquals(Order("paid"), shop.doc<Order>("order").get())
    }

    @Test fun `offline edits add to a counter, and mix no whole values`() = test {
        val hub = hub("--dev")
        val devices = listOf("ada", "bob").map { device(hub, it) }
        val (adas, bobs) = devices.map { it.keyspace("shop").doc<Shelf>("shelf") }
        adas.update {
            put(Shelf())
            makeCounter("/stock")
        }
        eventually { bobs.get() != null }
        assertFalse(bobs.putIfAbsent(Shelf(stock = 0)))

        devices.forEach { it.node!!.pause() }
        adas.edit { Shelf(mapOf("a/b" to listOf(Geo(lat = 5))), Size(width = 5), Size(width = 5), it.stock - 1) }
        bobs.edit { Shelf(mapOf("a/b" to listOf(Geo(lng = 6))), Size(height = 6), Size(height = 6), it.stock - 1) }
        devices.forEach { it.node!!.resume() }

        eventually { adas.get()?.free == Size(5, 6) }
        assertEquals(8, adas.get()?.stock)
        assertEquals(listOf("/geos/a~1b/0", "/size"), adas.conflicts().map { it.pointer }.sorted())
    }

    @Test fun `an edit of one subclass doesn't land in another`() = test {
        val site = inMemory().keyspace("shop").doc<Site>("site")
        val base = Site(payment = Cash(fee = 1))
        site.put(base)
        site.edit { it.copy(payment = Card(fee = 1)) }
        site.save(Site(payment = Cash(fee = 2)), base)
        assertTrue(site.get()?.payment != Card(fee = 2))
        assertTrue(site.conflicts().isNotEmpty())
    }

    @Test fun `a text field keeps what was typed since its base`() = test {
        val shop = inMemory().keyspace("shop")
        shop.update { text("note").assign("Buy oat milk") }
        shop.update { text("note").assign("Buy milk!", base = "Buy milk") }
        assertEquals("Buy oat milk!", shop.text("note").get())
    }
}
