package release08

import kotlinx.coroutines.flow.first
import kotlinx.coroutines.withTimeout
import kotlinx.serialization.Serializable
import syncline.SyncResult
import syncline.Syncline
import kotlin.time.Duration.Companion.seconds

// The examples of docs/kotlin.md.
suspend fun manual(folder: java.io.File, url: String, fetchToken: suspend () -> String) {
val db = Syncline.open(folder, "shop", user = "ada", hub = url) { fetchToken() }
val shop = db.keyspace("shop")
@Serializable
data class Order(val status: String, val lines: List<String> = emptyList(), val note: String = "")

val order = shop.doc<Order>("order/7")
order.put(Order("open", note = "Ring twice"))
order.edit { it.copy(status = "paid") }

shop.update { // One atomic change. An exception cancels it.
    doc<Order>("order/7").append("/lines", "jam")
    counter("stock/jam").add(-1)
}
check(order.get()?.lines == listOf("jam"))
check(shop.keys("order/") == listOf("order/7"))
order.update { makeText("/note") } // In a plain string, an anchor would not follow edits.
val note = order.text("/note")
val cursor = note.anchor(5)
note.history().use { history ->
    history.splice(0, 0, "🔔 ")
    check(note.find(cursor) == 8)
    history.undo()
}
check(order.flow().first()?.status == "paid")

@Serializable
data class Row(val key: String, val status: String)

val orders = """{"prefix": "order/", "columns": ["status"]}"""
val tables = db.tables("sales", """{"keyspaces": "shop", "tables": {"orders": $orders}}""")
val paid = tables.live<Row>("SELECT key, status FROM orders WHERE status = ?", "paid")
check(paid.first() == listOf(Row("order/7", "paid")))
withTimeout(30.seconds) { shop.awaitLoaded() } // Tells "empty" from "not here yet".
for (item in db.setAside()) db.restore(item.id) // Or show it to the user, and dismiss it.
val reference = shop.attach("Green tea".toByteArray(), "text/plain") // Or an InputStream.
shop.doc<String>("menu").put(reference)

val menu = shop.file(reference) // On any device.
menu.fetch()
check(menu.read().decodeToString() == "Green tea")
db.background()
when (val result = db.syncOnce(25.seconds)) {
    SyncResult.Done -> Unit
    is SyncResult.Partial -> error("try again later: ${result.status.waiting} changes wait")
    is SyncResult.NeedsLogin -> error("ask the user to log in: ${result.error}")
    is SyncResult.Refused -> error("tell the user: ${result.keyspaces.map { it.reason }}")
}
db.shutdown()
}
