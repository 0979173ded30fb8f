package release08.health

import kotlinx.serialization.Serializable
import syncline.FindingLevel
import syncline.Options
import syncline.Syncline

@Serializable
data class Order(val status: String, val note: String = "")

// The lines of the manual about forms, health and instances.
suspend fun features(url: String) {
    val options = Options(node = mapOf("ephemeral" to true, "push_interval_ms" to 250))
    val db = Syncline.open(null, "shop", hub = url, options = options)
    val shop = db.keyspace("shop")

    val order = shop.doc<Order>("order/7")
    check(order.save(Order("open"), order.get()))
    val base = order.get()
    order.edit { it.copy(status = "paid") } // As a peer might.
    check(order.save(Order("open", note = "Ring twice"), base))
    check(order.get() == Order("paid", note = "Ring twice"))
    check(!shop.doc<Order>("order/8").save(Order("sent"), base))

    shop.update { text("note").assign("Buy oat milk") }
    shop.update { text("note").assign("Buy milk!", base = "Buy milk") }
    check(shop.text("note").get() == "Buy oat milk!")

    val node = checkNotNull(db.node)
    node.awaitSynced()
    check(db.isReady())
    check(db.findings().none { it.level == FindingLevel.ERROR })
    check(db.status().setAside == 0L)
    node.leave(60_000)
    db.shutdown()
}
