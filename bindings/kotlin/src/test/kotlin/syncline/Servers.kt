package syncline

import kotlinx.serialization.json.Json
import kotlinx.serialization.json.jsonObject
import kotlinx.serialization.json.jsonPrimitive
import java.io.File
import java.io.IOException
import java.net.InetAddress
import java.net.ServerSocket
import java.net.Socket
import java.net.URL
import java.security.KeyPairGenerator
import java.security.Signature
import java.security.interfaces.RSAPublicKey
import java.util.Base64
import java.util.concurrent.CopyOnWriteArrayList
import kotlin.concurrent.thread

val BUILD = File(checkNotNull(System.getenv("SYNCLINE_BUILD")) { "run the tests with `make kotlin-test`" })

fun start(folder: File, vararg words: String): Process =
    ProcessBuilder(*words).directory(folder).redirectError(ProcessBuilder.Redirect.INHERIT).start()

/** A daemon on loopback. */
class Hub(folder: File, vararg options: String) : AutoCloseable {
    private val listen = if ("--behind-proxy" in options) "" else " --listen 127.0.0.1:0"
    private val common = "serve --data hub$listen --http 127.0.0.1:0 --log-level error".split(" ")
    private val process = start(folder, "$BUILD/service/syncline", *common.toTypedArray(), *options)
    private val addresses = checkNotNull(process.inputStream.bufferedReader().readLine()) { "the hub has ended" }
    val port = Regex("""https?://[^:]+:(\d+)""").find(addresses)!!.groupValues[1].toInt()
    val url = "ws://127.0.0.1:$port"

    init {
        val bootstrap = start(folder, "$BUILD/service/syncline", "--data", "hub", "bootstrap")
        check(bootstrap.waitFor() == 0) { "the hub has begun no cluster" }
    }

    fun devToken(user: String): String {
        val answer = URL("http://127.0.0.1:$port/v1/dev/token?user=$user").readText()
        return Json.parseToJsonElement(answer).jsonObject.getValue("token").jsonPrimitive.content
    }

    override fun close() {
        process.destroy()
        process.waitFor()
    }
}

/** Signs JWTs. A hub with its [options] accepts them. */
class Issuer(folder: File, policy: String = "user:* * write") {
    private val keys = KeyPairGenerator.getInstance("RSA").generateKeyPair()
    val options = arrayOf(
        "--jwt-keys=$folder/keys.json",
        "--jwt-issuer=https://login.example",
        "--jwt-audience=app",
        "--policy=$folder/policy.txt",
    )

    init {
        val modulus = (keys.public as RSAPublicKey).modulus.toByteArray().drop(1).toByteArray()
        File(folder, "keys.json").writeText("""{"keys":[{"kty":"RSA","e":"AQAB","n":"${encode(modulus)}"}]}""")
        File(folder, "policy.txt").writeText("$policy\n")
    }

    fun token(user: String, seconds: Int = 3600): String {
        val end = System.currentTimeMillis() / 1000 + seconds
        val claims = """{"iss":"https://login.example","aud":"app","sub":"$user","exp":$end}"""
        val signed = encode("""{"alg":"RS256"}""".toByteArray()) + "." + encode(claims.toByteArray())
        val signature = Signature.getInstance("SHA256withRSA").apply { initSign(keys.private) }
        return signed + "." + encode(signature.apply { update(signed.toByteArray()) }.sign())
    }

    private fun encode(bytes: ByteArray) = Base64.getUrlEncoder().withoutPadding().encodeToString(bytes)
}

/** Carries bytes to one port on loopback. As a proxy, it first answers a `CONNECT`. */
class Relay(private val target: Int, private val isProxy: Boolean = false) : AutoCloseable {
    private class Link(val ends: List<Socket>) {
        @Volatile var isDead = false
    }

    private val listener = ServerSocket(0, 50, InetAddress.getLoopbackAddress())
    private val links = CopyOnWriteArrayList<Link>()
    val port = listener.localPort
    val url = "ws://127.0.0.1:$port"

    /** The first line of each request to the proxy. */
    val requests = CopyOnWriteArrayList<String>()

    /** While this is set, new connections are dead, too. */
    @Volatile var isDown = false

    init {
        inBackground { while (true) connect(listener.accept()) }
    }

    /** Drops all bytes of the open connections without telling their ends, as a lost network does. */
    fun killLinks() = links.forEach { it.isDead = true }

    private fun connect(caller: Socket) {
        if (isProxy) {
            val head = StringBuilder()
            while (!head.endsWith("\r\n\r\n")) head.append(caller.getInputStream().read().toChar())
            requests += head.lines().first()
            caller.getOutputStream().write("HTTP/1.1 200 OK\r\n\r\n".toByteArray())
        }
        val link = Link(listOf(caller, Socket("127.0.0.1", target))).apply { isDead = isDown }.also(links::add)
        for ((from, to) in listOf(link.ends, link.ends.asReversed())) {
            to.tcpNoDelay = true
            inBackground {
                val bytes = ByteArray(1 shl 16)
                for (size in generateSequence { from.getInputStream().read(bytes).takeIf { it > 0 } }) {
                    if (!link.isDead) to.getOutputStream().write(bytes, 0, size)
                }
                if (!link.isDead) to.shutdownOutput()
            }
        }
    }

    private fun inBackground(work: () -> Unit) = thread(isDaemon = true) {
        try {
            work()
        } catch (_: IOException) {
            // A socket was closed.
        }
    }

    override fun close() {
        listener.close()
        links.flatMap { it.ends }.forEach(Socket::close)
    }
}
