package syncline

import kotlinx.serialization.json.JsonObject
import kotlin.time.Duration

/** Hides expired keys from all reads, and sweeps them, until it is closed; see docs/apps/expiry.md. */
class Expiry internal constructor(private val replica: Replica, rules: String) : AutoCloseable {
    private val handle =
        replica.own("expiry", replica.handle.use { Native.sl_expiry_start(it, rules.utf8()) }, Native::sl_expiry_stop)

    /** Returns null if the document is absent or over. */
    suspend fun get(keyspace: Keyspace, key: String): JsonObject? = keyspace.direct { pointer ->
        handle.use { Native.sl_expiry_get(pointer, key.utf8(), it) }.takeIf(Utf8::isNotEmpty)?.decoded()
    }

    /** Puts a document that ends in [ttl], whatever deadline it had. */
    suspend fun put(keyspace: Keyspace, key: String, value: Map<String, Any?>, ttl: Duration) =
        put(keyspace, key, value, ttl.inWholeMilliseconds)

    suspend fun put(keyspace: Keyspace, key: String, value: Map<String, Any?>, ttlMillis: Long) = keyspace.write {
        step { tx -> handle.use { Native.sl_expiry_put(tx, key.utf8(), it, jsonOf(value), ttlMillis) } }
    }

    /** Makes a document last for at least [ttl] from now on. Returns false if it is absent or over. */
    suspend fun renew(keyspace: Keyspace, key: String, ttl: Duration) = renew(keyspace, key, ttl.inWholeMilliseconds)

    suspend fun renew(keyspace: Keyspace, key: String, ttlMillis: Long): Boolean =
        keyspace.write { step { tx -> handle.use { Native.sl_expiry_renew(tx, key.utf8(), it, ttlMillis) != 0L } } }

    override fun close() = replica.close(handle)
}
