package release08

import kotlinx.serialization.Serializable
import syncline.Syncline
import java.io.File
import kotlin.time.Duration.Companion.seconds

@Serializable
data class Task(val done: Boolean = false, val votes: Int = 0)

// Usage: DEVICE list | add TASK | done TASK | vote TASK | sync ADDRESS
suspend fun main(arguments: Array<String>) {
    val (device, command) = arguments
    val subject = arguments.last()
    val hub = subject.takeIf { command == "sync" }

    Syncline.open(File(device), "todo", hub = hub).use { db ->
        val tasks = db.keyspace("tasks")
        when (command) {
            "list" -> for (key in tasks.keys()) println("$key ${tasks.doc<Task>(key).get()}")
            "add" -> tasks.doc<Task>(subject).put(Task())
            "done" -> tasks.doc<Task>(subject).edit { it.copy(done = true) }
            "vote" -> tasks.doc<Task>(subject).update { add("/votes", 1) }
            "sync" -> println(db.syncOnce(30.seconds))
            else -> error("there is no command $command")
        }
    }
}
