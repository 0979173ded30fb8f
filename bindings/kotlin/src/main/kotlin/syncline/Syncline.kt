package syncline

import kotlinx.serialization.json.Json
import java.io.File
import java.net.ProxySelector
import java.security.MessageDigest
import javax.net.ssl.X509TrustManager

/** What most apps leave as it is. */
class Options(
    /** The hub's `--cluster`. */
    var cluster: String = "default",
    /** Decides on the certificates of `wss://` hubs. Null means the platform's trust manager. */
    var trust: X509TrustManager? = null,
    /** Chooses an HTTP proxy for each connection. Null means the platform's selector. */
    var proxy: ProxySelector? = null,
    /** Converts typed documents and rows. The default ignores the members that a class doesn't know. */
    var format: Json = Json {
        ignoreUnknownKeys = true
        encodeDefaults = true
    },
    /** Options of `sl_open()`, such as `judged`, `hold` or `memory_bytes`. docs/c.md lists them. */
    var replica: Map<String, Any> = emptyMap(),
    /** Options of `sl_node_start()`, such as `idle_interval_ms`, `listen` or `secret`. */
    var node: Map<String, Any> = emptyMap(),
)

object Syncline {
    private const val MEMORY_BYTES = 16 shl 20
    private const val IDLE_INTERVAL_MS = 50_000

    /**
     * Opens a database, and creates it if it is new. Works offline, and waits for neither hub nor token.
     *
     * @param folder keeps the files. With null, the data is in memory.
     * @param name begins the names of the files. Each user has files of their own.
     * @param user is the `sub` of the user's JWT.
     * @param hub is an address such as `wss://hub.example`. Without it, the data stays on the device.
     * @param token returns a JWT of the user. It is called at the start, and before each token expires. If
     *   it throws, it is called again later, and [Status.loginError] has the exception.
     */
    suspend fun open(
        folder: File?,
        name: String,
        user: String? = null,
        hub: String? = null,
        options: Options = Options(),
        token: (suspend () -> String)? = null,
    ): Database = opening {
        if (token != null && (user == null || hub == null)) refuse("a token needs a `user` and a `hub`")
        val identity = mapOf("user" to user, "cluster" to options.cluster).filterValues { it != null }
        val chosen = buildMap {
            if (folder != null) put("path", fileOf(folder, name, user).path)
            if (user != null) putAll(identity)
            if ("profile" !in options.replica) put("memory_bytes", MEMORY_BYTES)
            putAll(options.replica)
            put("positions", "utf16")
            put("exact_integers", true)
        }
        val replica = Replica(Native.sl_open(jsonOf(chosen)), options.format)
        try {
            val device = hub?.let { mapOf("attach" to listOf(it), "idle_interval_ms" to IDLE_INTERVAL_MS) }
            val settings = device.orEmpty() + options.node
            val route = Route(options.trust, options.proxy)
            val node = if (settings.isEmpty()) null else Node.start(replica, identity + settings, route)
            Database(replica, node, token)
        } catch (error: Throwable) {
            replica.close()
            throw error
        }
    }

    /**
     * Opens a database in memory and starts its node, as an instance of a service; see docs/operate/service.md.
     * Call [Node.awaitReady] next.
     *
     * @param peers are the names that list all instances and lasting hubs, as `host:port`.
     * @param secret is the file of the cluster's secret. Only a cluster on loopback may do without.
     * @param options override the profile with their `replica` and `node`.
     */
    @JvmOverloads
    suspend fun startInstance(
        cluster: String,
        peers: List<String>,
        listen: String,
        secret: File?,
        hasLastingHub: Boolean = false,
        options: Options = Options(),
    ): Database {
        val profile = mapOf("profile" to "instance")
        val facts = buildMap<String, Any> {
            put("peers", peers)
            put("listen", listen)
            if (secret != null) put("secret", secret.path)
            put("has_lasting_hub", hasLastingHub)
        }
        val replica = profile + options.replica
        val node = profile + facts + options.node
        return open(null, "", options = Options(cluster, options.trust, options.proxy, options.format, replica, node))
    }

    private fun fileOf(folder: File, name: String, user: String?): File {
        if (!name.matches(Regex("""\w[\w.-]{0,63}"""))) {
            refuse("the name \"$name\" must have 1 to 64 letters, digits, '_', '.' or '-'")
        }
        folder.mkdirs()
        if (user == null) return File(folder, "$name.db")
        val hash = MessageDigest.getInstance("SHA-256").digest(user.utf8()).copyOf(16)
        return File(folder, "$name@${hash.toHexString()}.db")
    }
}
