package syncline

import kotlinx.coroutines.flow.first
import kotlinx.coroutines.flow.firstOrNull
import kotlinx.coroutines.flow.flow
import kotlinx.coroutines.flow.merge
import kotlinx.coroutines.withTimeoutOrNull
import syncline.DeliveryState.SENDING
import syncline.DeliveryState.SYNCED
import syncline.FileState.ELSEWHERE
import kotlin.time.Duration

/** How [Database.syncOnce] has ended. No outcome loses data. */
sealed interface SyncResult {
    /** The hub has all earlier changes and files. The device has the hub's data, and the files it wants. */
    data object Done : SyncResult

    /**
     * The time ran out, or the network failed. What has arrived stays, and the next sync goes on from there.
     * [files] are still to be sent or fetched. End the request for one that no hub has with [Attachment.evict].
     */
    data class Partial(val status: Status, val files: List<FileStatus>) : SyncResult

    /** The device has no token that the hub accepts. [error] is from the token function, if that failed. */
    data class NeedsLogin(val error: Throwable?) : SyncResult

    /**
     * Another try won't help with these keyspaces and files, and no other work is on its way. [setAside] has
     * all items, so each sync ends like this until they are restored or dismissed.
     */
    data class Refused(
        val keyspaces: List<Delivery>,
        val files: List<FileStatus>,
        val setAside: List<SetAside>,
    ) : SyncResult
}

/** One run of [Database.syncOnce]. */
internal class SyncOnce(private val db: Database, private val node: Node, private val login: Login?) {
    suspend fun run(timeout: Duration): SyncResult {
        val transfers = flow<Boolean?> { emit(transferAll()) }
        val giveUp = flow<Boolean?> { login?.awaitHopeless()?.let { emit(null) } }
        // It is null if the transfers haven't ended.
        val isComplete = withTimeoutOrNull(timeout) { merge(transfers, giveUp).first() }

        val status = db.status()
        val (stuck, others) = status.deliveries.partition { it.state in STUCK }
        val files = status.deliveries.flatMap { db.files(it.keyspace) }
        val refused = SyncResult.Refused(stuck, files.filter { it.state == FileState.REFUSED }, db.setAside())
        val isRefused = (refused.keyspaces + refused.files + refused.setAside).isNotEmpty()
        val isCutShort = isComplete == null &&
            others.any { delivery ->
                delivery.state != SYNCED || files.any { it.keyspace == delivery.keyspace && it.state in ON_THE_WAY }
            }
        val needsUser = login?.needsUser(status.needsLogin) ?: status.needsLogin
        return when {
            isComplete == true && !isRefused -> SyncResult.Done
            needsUser && !status.isConnected -> SyncResult.NeedsLogin(status.loginError)
            isRefused && !isCutShort -> refused
            else -> SyncResult.Partial(status, files.filter { it.state !in AT_REST })
        }
    }

    /** Waits until nothing more can travel. Returns true if everything has. */
    private suspend fun transferAll(): Boolean {
        node.reconnect()
        node.awaitSynced(strict = false)
        val settled = db.deliveriesFlow().firstOrNull { all -> all.all { it.state in STUCK || hasArrived(it) } }
        return settled?.map { transferFiles(it) && hasArrived(it) }?.all { it } ?: false
    }

    /** After the node's wait, a keyspace that the hub takes can only be sending later writes. */
    private fun hasArrived(delivery: Delivery) =
        delivery.state == SYNCED || (delivery.state == SENDING && delivery.loaded && delivery.access in WRITING)

    /** A hub that refuses the changes of a keyspace may still serve its files. */
    private suspend fun transferFiles(delivery: Delivery): Boolean {
        val isServed = delivery.state == DeliveryState.REFUSED && delivery.connected && delivery.access != Access.NONE
        if (!hasArrived(delivery) && !isServed) return false
        val keyspace = "keyspace" to delivery.keyspace
        val wanted = db.files(delivery.keyspace).filter { !it.readable && (it.pinned || it.state != ELSEWHERE) }
        val fetched = wanted.map { succeeds("file_fetch", keyspace, "reference" to it.reference) }
        return hasArrived(delivery) && succeeds("uploaded", keyspace, "past_refusals" to true) && fetched.all { it }
    }

    /** The status of a file has the reason of a refusal. */
    private suspend fun succeeds(wait: String, vararg arguments: Argument) = try {
        db.replica.await<Unit>(wait, *arguments, FOREVER)
        true
    } catch (_: SynclineException) {
        false
    }

    private companion object {
        val AT_REST = setOf(FileState.HERE, ELSEWHERE)
        val ON_THE_WAY = setOf(FileState.UNSENT, FileState.FETCHING)
        val WRITING = setOf(Access.WRITE, Access.CARRY)
        val STUCK = setOf(DeliveryState.REFUSED, DeliveryState.UNAVAILABLE)
    }
}
