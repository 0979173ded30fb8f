package release08.cluster

import kotlinx.coroutines.flow.first
import kotlinx.serialization.json.JsonPrimitive
import syncline.Options
import syncline.Syncline
import java.io.File

// The lines of the manual about beginning a cluster, tags, the summary and disk formats.
suspend fun features(folder: File) {
    val never = mapOf("listen" to "127.0.0.1:0", "bootstrap_after" to "never", "reuse_ids" to true)
    val lasting = Syncline.open(folder, "hub", options = Options(node = never))
    val hub = checkNotNull(lasting.node)
    lasting.keyspace("shop")
    lasting.backup(File(folder, "forced.db"), force = true)
    check(!lasting.isReady())
    check(hub.bootstrap())

    val attached = mapOf("attach" to listOf(hub.peers().address), "tags" to mapOf("zone" to "a"))
    val db = Syncline.open(folder, "device", options = Options(node = attached))
    val node = checkNotNull(db.node)
    node.setTags(mapOf("zone" to "b"))
    hub.nodesFlow().first { nodes -> nodes.any { it.tags["zone"] == JsonPrimitive("b") } }

    val shop = db.keyspace("shop")
    shop.json("order/7").put("""{"status":"open"}""")
    check(shop.confirmHubs(shop.version(), 1) == 1)
    node.awaitSynced(strict = true)
    db.catchUp()
    check(db.summaryFlow().first { it.safe && it.current }.currentAt != null)
    check(db.summary().problems.isEmpty())
    check(db.lastCopies(60_000).isEmpty())

    val other = db.keyspace("other")
    other.json("a").put("1")
    check(shop.changesOrSnapshot(since = other.version()).first().snapshot)
    db.convert(7)
    db.shutdown()
    lasting.shutdown()
}
