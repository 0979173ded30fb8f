// The driver for Kotlin; see drivers.py. Code sees the members of its scene. Only the calling thread's time counts,
// because the JVM compiles and collects garbage in others.
import kotlinx.coroutines.CoroutineScope
import kotlinx.coroutines.CoroutineStart
import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.cancel
import kotlinx.coroutines.flow.Flow
import kotlinx.coroutines.flow.catch
import kotlinx.coroutines.launch
import kotlinx.coroutines.runBlocking
import syncline.Database
import syncline.Keyspace
import syncline.Syncline
import syncline.Tables
import syncline.Type
import java.io.File
import java.lang.management.ManagementFactory

class Scene(val type: Type, val mid: Int, private val store: String) {
    lateinit var db: Database
    lateinit var ks: Keyspace
    lateinit var tables: Tables
    val kept = mutableListOf<Any>()
    var s = ""
    var i = 0
    val name get() = "p$i"
    val fresh get() = "q$i"
    private val readers = CoroutineScope(Dispatchers.IO)

    suspend fun begin() {
        db = Syncline.open(if (store == "-") null else File(store), "replica")
        ks = db.keyspace("app")
    }

    fun follow(changes: Flow<Any>) = readers.launch(start = CoroutineStart.UNDISPATCHED) { changes.catch {}.collect {} }

    fun close() {
        readers.cancel()
        db.close()
    }
}

fun main() = runBlocking(Dispatchers.IO) {
    val threads = ManagementFactory.getThreadMXBean()
    var last: Scene? = null
    val notes = StringBuilder()
    for (words in generateSequence(::readLine).map { it.split(" ") }) {
        if (words.size == 1) {
            println(notes)
            notes.clear()
            continue
        }
        val (number, first, count) = words.take(3).map(String::toInt)
        if (number == 0) last?.close()
        val scene = if (number == 0) Scene(Type.valueOf(words[3].uppercase()), words[4].toInt(), words[5]) else last!!
        last = scene
        val thread = Thread.currentThread().id
        val began = threads.getThreadCpuTime(thread)
        val result = runCatching { for (i in first until first + count) codes[number](scene.also { it.i = i }) }
        val microseconds = (threads.getThreadCpuTime(thread) - began) / 1e3
        notes.append(result.exceptionOrNull()?.toString()?.lines()?.first() ?: microseconds).append('\t')
    }
    last?.close() ?: Unit
}
