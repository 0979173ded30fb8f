@file:JvmName("FirstSyncBench")

package syncline.bench

import com.sun.management.OperatingSystemMXBean
import kotlinx.coroutines.flow.Flow
import kotlinx.coroutines.flow.produceIn
import kotlinx.coroutines.runBlocking
import syncline.Keyspace
import syncline.Options
import syncline.Syncline
import java.io.File
import java.lang.management.ManagementFactory
import java.nio.file.Files
import kotlin.random.Random
import kotlin.system.exitProcess

private const val DEARER_MAX = 2.0

private val screens = mapOf<String, Keyspace.() -> List<Flow<Any?>>>(
    "no flow" to { emptyList() },
    "the flow of site/1" to { listOf(json("site/1").flow()) },
    "the flow of all keys" to { listOf(keysFlow("site/")) },
    "that, and changes() of other keys" to { listOf(keysFlow("site/"), changes("title")) },
)

private fun processorNs() = (ManagementFactory.getOperatingSystemMXBean() as OperatingSystemMXBean).processCpuTime

private suspend fun Keyspace.fill(records: Int) {
    val random = Random(1)
    for (chunk in (0 until records).chunked(1000)) {
        update {
            for (number in chunk) {
                val names = "names" to List(3) { "${random.nextDouble()}" }
                json("site/$number").put("{}")
                json("site/$number").merge(('a'..'h').associate { "$it" to random.nextDouble() } + names)
            }
        }
    }
    json("title").put("1")
}

/** Returns the seconds of processor time, of the device and its hub, until the flows show the hub's data. */
private fun firstSync(hub: String, folder: File, flows: Keyspace.() -> List<Flow<Any?>>) = runBlocking {
    Syncline.open(folder, "device", hub = hub).use { db ->
        val node = checkNotNull(db.node).apply { pause() }
        val app = db.keyspace("app")
        val shown = app.flows().map { it.produceIn(this).apply { receive() } }
        val start = processorNs()
        node.resume()
        app.awaitLoaded()
        shown.forEach { it.receive() }
        ((processorNs() - start) / 1e9).also { shown.forEach { it.cancel() } }
    }.also { folder.deleteRecursively() }
}

/** Usage: FirstSyncBench [RECORDS [ROUNDS]]. New devices load the records. The best round of each counts. */
fun main(arguments: Array<String>) {
    val records = arguments.getOrNull(0)?.toInt() ?: 50_000
    val folder = Files.createTempDirectory("syncline-bench").toFile()
    val hub = runBlocking { Syncline.open(null, "hub", options = Options(node = mapOf("listen" to "127.0.0.1:0"))) }
    val address = runBlocking {
        hub.keyspace("app").fill(records)
        checkNotNull(hub.node).peers().address
    }
    val rounds = List(arguments.getOrNull(1)?.toInt() ?: 3) { screens.values.map { firstSync(address, folder, it) } }
    val best = rounds[0].indices.map { row -> rounds.minOf { it[row] } }
    println("%-36s %9s %6s".format("a first sync of $records records, with", "seconds", "ratio"))
    for ((name, time) in screens.keys.zip(best)) println("%-36s %9.2f %6.2f".format(name, time, time / best[0]))
    val isSlow = best.max() > DEARER_MAX * best[0]
    if (isSlow) println("FAILED: a flow makes it more than $DEARER_MAX times as dear")
    exitProcess(if (isSlow) 1 else 0)
}
