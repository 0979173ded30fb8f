package syncline

import kotlinx.coroutines.CompletableDeferred
import kotlinx.coroutines.CoroutineStart
import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.async
import kotlinx.coroutines.channels.Channel
import kotlinx.coroutines.flow.MutableStateFlow
import kotlinx.coroutines.flow.first
import kotlinx.coroutines.flow.flowOf
import kotlinx.coroutines.launch
import kotlinx.coroutines.withTimeout
import manual.manual
import org.junit.Assert.assertEquals
import org.junit.Assert.assertFalse
import org.junit.Assert.assertNull
import org.junit.Assert.assertTrue
import org.junit.Test
import syncline.SyncResult.Done
import syncline.SyncResult.NeedsLogin
import java.io.File
import java.io.IOException
import java.net.InetSocketAddress
import java.net.Proxy
import java.net.ProxySelector
import java.net.SocketAddress
import java.net.URI
import java.security.KeyStore
import java.security.cert.CertificateFactory
import javax.net.ssl.TrustManagerFactory
import javax.net.ssl.X509TrustManager
import kotlin.time.Duration.Companion.seconds

class SyncTest : Case() {
    private suspend fun Database.order() = keyspace("shop").doc<Order>("order/7")

    private suspend fun Database.write(status: String) {
        order().put(Order(status))
        assertEquals(Done, syncOnce(PATIENCE))
    }

    private suspend fun open(url: String, options: Options = Options(), token: suspend () -> String) =
        Syncline.open(folder.newFolder(), "app", "ada", url, options, token).kept()

    @Test fun `one sync sends and fetches changes and files`() = test {
        val hub = hub("--dev")
        val (ada, bob) = listOf("ada", "bob").map { device(hub, it).apply { background() } }
        val bytes = ByteArray(3_000_000) { it.toByte() }
        val reference = ada.keyspace("shop").attach(bytes, "image/png")
        ada.write(reference)
        ada.close()

        val file = bob.keyspace("shop").file(reference).apply { request() }
        assertEquals(Done, bob.syncOnce(PATIENCE))
        assertEquals(Order(reference), bob.order().get())
        assertTrue(bytes.contentEquals(file.read()))
    }

    @Test fun `a dead link is never done`() = test {
        val hub = hub("--dev")
        val relay = Relay(hub.port).kept()
        val db = device(hub, "ada", relay.url).apply { write("open") }
        relay.isDown = true
        relay.killLinks()
        assertTrue(db.syncOnce(1.seconds) is SyncResult.Partial)
        db.order().put(Order("paid"))
        assertEquals(1, (db.syncOnce(1.seconds) as SyncResult.Partial).status.waiting)
    }

    @Test fun `a stop says whether a hub has the writes`() = test {
        val hub = hub("--dev")
        val ada = device(hub, "ada").apply { write("open") }
        ada.order().put(Order("paid"))
        ada.node!!.awaitSynced(strict = true)
        assertEquals(emptyList<LastCopy>(), ada.lastCopies(PATIENCE.inWholeMilliseconds))
        ada.node!!.stop(PATIENCE.inWholeMilliseconds)
        assertEquals(0, ada.statusFlow().first().waiting)

        val ben = device(hub, "ben", Relay(hub.port).kept().apply { isDown = true }.url)
        ben.order().put(Order("sent"))
        assertEquals(listOf("shop"), ben.lastCopies(0).map { it.keyspace })
        assertTrue("shop" in fails<SynclineException> { ben.node!!.leave(100) }.message!!)
    }

    @Test fun `a device catches up without members, and sums up how it stands`() = test {
        val hub = hub("--dev")
        val ada = device(hub, "ada")
        val ben = device(hub, "ben")
        ada.order().put(Order("paid"))
        ada.node!!.awaitSynced(strict = true)
        ben.keyspace("shop").catchUp()
        assertEquals(Order("paid"), ben.order().get())
        ben.catchUp()
        assertTrue(ben.summaryFlow().first { it.safe && it.current }.currentAt != null)
        ben.node!!.pause()
        ben.order().put(Order("sent"))
        assertEquals(emptyList<SyncProblem>(), ben.summaryFlow().first { !it.safe && !it.current }.problems)
    }

    @Test fun `refused work is reported, set aside and dismissed`() = test {
        val issuer = Issuer(folder.root, "user:* shop read\nuser:* notes write")
        val db = open(hub("--behind-proxy", *issuer.options).url) { issuer.token("ada") }.apply { node!!.pause() }
        db.order().put(Order("open"))
        db.keyspace("notes").json("k").put("1")
        db.node!!.resume()
        val refused = db.syncOnce(PATIENCE) as SyncResult.Refused
        assertEquals(listOf("shop" to "read_only"), refused.keyspaces.map { it.keyspace to it.cause })
        assertEquals(DeliveryState.SYNCED, db.keyspace("notes").delivery().state)

        assertEquals(setOf("order/7"), db.startOver("shop").keys)
        val item = db.setAsideFlow().first().single()
        assertEquals(listOf(item), (db.syncOnce(PATIENCE) as SyncResult.Refused).setAside)
        assertEquals(1L, db.status().setAside)
        db.dismiss(item.id)
        assertEquals(Done, db.syncOnce(PATIENCE))
    }

    @Test fun `work that is set aside during a sync is not done, and can be restored`() = test {
        val hub = hub("--dev")
        val db = device(hub, "ada").apply { write("open") }
        db.node!!.pause()
        db.statusFlow().first { !it.isConnected }
        db.order().put(Order("paid"))
        // Undispatched on this dispatcher, the call runs until it waits for the hub.
        val sync = async(Dispatchers.IO, CoroutineStart.UNDISPATCHED) { db.syncOnce(PATIENCE) }
        db.startOver("shop")
        db.node.resume()
        val item = (sync.await() as SyncResult.Refused).setAside.single()
        assertEquals(Order("open"), db.order().get())
        db.restore(item.id)
        assertEquals(Order("paid"), db.order().get())
    }

    @Test fun `a refused file is not done`() = test {
        val db = device(hub("--dev", "--files-size-mib=1"), "ada")
        val reference = db.keyspace("shop").attach(ByteArray(2_000_000), "")
        db.order().put(Order(reference))
        val refused = db.syncOnce(PATIENCE) as SyncResult.Refused
        assertEquals(listOf(reference to "too_large"), refused.files.map { it.reference to it.obstacle })
    }

    @Test fun `a refused file doesn't end the sync of the others`() = test {
        val db = device(hub("--dev", "--files-size-mib=1"), "ada")
        val shop = db.keyspace("shop")
        val video = shop.file(shop.attach(ByteArray(2_000_000), ""))
        db.order().put(Order(video.reference))
        video.statusFlow().first { it.state == FileState.REFUSED }
        db.background()
        db.statusFlow().first { !it.isConnected }
        val photos = List(6) { number -> shop.attach(ByteArray(500_000) { number.toByte() }, "") }
        db.order().edit { it.copy(lines = photos) }
        assertEquals(listOf(video.reference), (db.syncOnce(PATIENCE) as SyncResult.Refused).files.map { it.reference })
        assertEquals(photos.map { FileState.HERE }, photos.map { shop.file(it).status().state })
    }

    @Test fun `a new process fetches requested files, and reports earlier refusals`() = test {
        val hub = hub("--dev")
        val office = device(hub, "bob")
        val map = office.keyspace("shop").attach(ByteArray(100_000), "").also { office.write(it) }
        val phone = folder.newFolder()
        Syncline.open(phone, "app", "ada", hub.url).use { withoutToken ->
            withoutToken.keyspace("notes").json("report").put("1")
            withoutToken.drop("notes")
            withoutToken.keyspace("shop").json("map").put("\"$map\"")
            withoutToken.keyspace("shop").file(map).request()
        }
        val job = Syncline.open(phone, "app", "ada", hub.url) { hub.devToken("ada") }.kept().apply { background() }
        val item = (job.syncOnce(PATIENCE) as SyncResult.Refused).setAside.single()
        assertEquals(setOf("report"), item.values.keys)
        assertEquals(listOf(map to FileState.HERE), job.files("shop").map { it.reference to it.state })
    }

    @Test fun `a refusal doesn't hide that other work needs another try`() = test {
        val db = open(Relay(hub("--dev").port).kept().apply { isDown = true }.url) { throw IOException("offline") }
        db.order().put(Order("open"))
        db.drop("shop")
        db.order().put(Order("paid"))
        assertEquals(1, db.setAside().size)
        assertEquals(1, (db.syncOnce(PATIENCE) as SyncResult.Partial).status.waiting)
    }

    @Test fun `a logged-out user needs a login right after opening`() = test {
        val hub = hub("--dev")
        repeat(5) { open(hub.url) { error("logged out") }.use { assertTrue(it.syncOnce(PATIENCE) is NeedsLogin) } }
    }

    @Test fun `a failing token function shows in the status, and is tried again`() = test {
        val hub = hub("--dev")
        val offline = IOException("no network")
        val token = CompletableDeferred<String>()
        val db = open(hub.url) { if (token.isCompleted) token.await() else throw offline }
        db.order().put(Order("open"))
        val failing = db.statusFlow().first { it.needsLogin && it.loginError != null }
        assertEquals(offline.message, failing.loginError?.message)
        assertTrue((db.syncOnce(PATIENCE) as SyncResult.Partial).status.loginError is IOException)

        token.complete(hub.devToken("ada"))
        val status = db.statusFlow().first { it.isConnected && it.waiting == 0L && it.loginError == null }
        assertFalse(status.needsLogin)
    }

    @Test fun `a token is renewed before it expires, even without a keyspace`() = test {
        val issuer = Issuer(folder.root)
        val asked = Channel<Unit>(Channel.UNLIMITED)
        val db = open(hub("--behind-proxy", *issuer.options).url) {
            issuer.token("ada", seconds = 3).also { asked.send(Unit) }
        }
        repeat(3) { asked.receive() }
        db.write("open")
    }

    @Test fun `a hub that waits for its cluster needs a bootstrap or a forced backup`() = test {
        val options = Options(node = mapOf("listen" to "127.0.0.1:0", "bootstrap_after" to "never"))
        val db = Syncline.open(null, "hub", options = options).kept()
        val copy = File(folder.root, "forced.db")
        fails<NoPeerException> { db.backup(copy) }
        db.backup(copy, force = true)
        assertFalse(db.isReady())
        assertEquals(listOf(true, false), List(2) { db.node!!.bootstrap() })
        assertEquals(true, db.isReady())
    }

    @Test fun `an instance is ready with the keyspaces that it opens later`() = test {
        val old = Syncline.startInstance("edge", emptyList(), "127.0.0.1:0", null, hasLastingHub = true).kept()
        val seed = old.node!!
        assertTrue("never begins a cluster" in fails<SynclineException> { seed.awaitReady(1) }.message.orEmpty())
        seed.bootstrap()
        old.keyspace("tenant/42").update { counter("visits").add(3) }
        val new = Syncline.startInstance("edge", listOf(seed.peers().address), "127.0.0.1:0", null).kept()
        new.node!!.awaitReady(60_000)
        assertEquals(old.keyspace("tenant/42").version(), new.keyspace("tenant/42").version())
    }

    @Test fun `hubs confirm without members and show their tags`() = test {
        val listening = mapOf("listen" to "127.0.0.1:0", "tags" to mapOf("zone" to "a"))
        val first = Syncline.open(null, "hub", options = Options(node = listening)).kept()
        val joining = mapOf("listen" to "127.0.0.1:0", "join" to listOf(first.node!!.peers().address))
        val second = Syncline.open(null, "hub", options = Options(node = joining)).kept()
        second.keyspace("shop")
        val shop = first.keyspace("shop")
        assertEquals(1, shop.confirmHubs(shop.version(), 1))
        first.node!!.setTags(mapOf("zone" to "b"))
        second.node!!.nodesFlow().first { nodes -> nodes.any { it.tags["zone"].toString() == "\"b\"" } }
    }

    @Test fun `a resting app is asked for no token`() = test {
        val node = Syncline.open(null, "app", "ada", hub("--dev").url).kept().node!!
        val isOnline = MutableStateFlow(false)
        val asked = CompletableDeferred<Unit>()
        val login = launch { Login(node, flowOf(true), isOnline) { "${asked.complete(Unit)}" }.run() }
        isOnline.subscriptionCount.first { it == 1 }
        assertFalse(asked.isCompleted)
        isOnline.value = true
        asked.await()
        login.cancel()
    }

    @Test fun `only the answer of a token function can ask for a login`() = test {
        val answer = CompletableDeferred<String>()
        val db = open(hub("--dev").url) { answer.await() }
        db.statusFlow().first { it.needsLogin }
        assertTrue(db.syncOnce(100L) is SyncResult.Partial)
        answer.completeExceptionally(IllegalStateException("logged out"))
        assertTrue((db.syncOnce(PATIENCE) as NeedsLogin).error is IllegalStateException)
    }

    @Test fun `an expired token needs a login, until a good one comes`() = test {
        val issuer = Issuer(folder.root)
        val isRepaired = CompletableDeferred<Unit>()
        val db = open(hub("--behind-proxy", *issuer.options).url) {
            issuer.token("ada", seconds = if (isRepaired.isCompleted) 3600 else -3600)
        }
        db.order().put(Order("open"))
        eventually { db.syncOnce(1.seconds) == NeedsLogin(null) }
        isRepaired.complete(Unit)
        assertEquals(Done, db.syncOnce(PATIENCE))
    }

    @Test fun `the background sends what waits, and then stays offline`() = test {
        val hub = hub("--dev")
        val (ada, bob) = listOf("ada", "bob").map { device(hub, it).apply { write("open") } }
        ada.order().put(Order("paid"))
        ada.background()
        bob.order().flow().first { it?.status == "paid" }
        ada.statusFlow().first { !it.isConnected }

        bob.write("sent")
        assertEquals("paid", ada.order().get()?.status)
        assertEquals(Done, ada.syncOnce(PATIENCE))
        assertEquals("sent", ada.order().get()?.status)
        ada.statusFlow().first { !it.isConnected }

        bob.write("lost")
        ada.foreground()
        ada.order().flow().first { it?.status == "lost" }
    }

    @Test fun `a changed network replaces a quiet link`() = test {
        val hub = hub("--dev")
        val relay = Relay(hub.port).kept()
        // Without the call, this link would stay dead for longer than the test waits.
        val ada = device(hub, "ada", relay.url, Options(node = mapOf("idle_interval_ms" to 300_000)))
        ada.write("open")
        relay.killLinks()
        device(hub, "bob").write("paid")
        ada.networkChanged()
        withTimeout(PATIENCE) { ada.order().flow().first { it?.status == "paid" } }
    }

    @Test fun `a suspended process fetches what it has missed`() = test {
        val hub = hub("--dev")
        val relay = Relay(hub.port).kept()
        val java = arrayOf("${System.getProperty("java.home")}/bin/java", "-cp", System.getProperty("java.class.path"))
        val phone = start(folder.newFolder(), *java, "syncline.Phone", relay.url, hub.devToken("ada"))
        AutoCloseable { phone.destroyForcibly().waitFor() }.kept()
        val answers = phone.inputStream.bufferedReader()
        val pid = answers.readLine()
        fun tell(command: String) = phone.outputStream.run { write("$command\n".toByteArray()).also { flush() } }
        val bob = device(hub, "bob").apply { write("open") }
        tell("sync")
        assertEquals("Done ${Order("open")}", answers.readLine())

        assertEquals(0, start(folder.root, "sh", "-c", "kill -STOP $pid").waitFor())
        relay.killLinks()
        bob.write("paid")
        tell("sync")
        assertEquals(0, start(folder.root, "sh", "-c", "kill -CONT $pid").waitFor())
        assertEquals("Done ${Order("paid")}", answers.readLine())
    }

    @Test fun `the app decides on trust and proxy`() = test {
        val keys = folder.newFolder()
        for (words in listOf("authority default", "node localhost")) {
            assertEquals(0, start(keys, "$BUILD/tools/syncline-keys", *words.split(" ").toTypedArray()).waitFor())
        }
        val issuer = Issuer(keys)
        val identity = arrayOf("--certificate=$keys/localhost.pem", "--key=$keys/localhost.key")
        val hub = hub(*issuer.options, *identity, "--authority=$keys/authority.pem")
        val url = "wss://localhost:${hub.port}"
        val proxy = Relay(hub.port, isProxy = true).kept()
        val selector = object : ProxySelector() {
            override fun select(uri: URI) = listOf(Proxy(Proxy.Type.HTTP, InetSocketAddress("127.0.0.1", proxy.port)))

            override fun connectFailed(uri: URI, address: SocketAddress, error: IOException) = Unit
        }

        val stranger = open(url) { issuer.token("ada") }
        eventually { stranger.node!!.peers().peers.any { "trust" in it.lastError } }
        open(url, Options(trust = trustIn(File(keys, "authority.pem")), proxy = selector)) { issuer.token("ada") }
            .write("open")
        assertEquals("CONNECT localhost:${hub.port} HTTP/1.1", proxy.requests.first())
        assertNull(stranger.order().get())
    }

    private fun trustIn(authority: File): X509TrustManager {
        val certificate = authority.inputStream().use(CertificateFactory.getInstance("X.509")::generateCertificate)
        val store = KeyStore.getInstance("PKCS12").apply { load(null) }.apply { setCertificateEntry("a", certificate) }
        return TrustManagerFactory.getInstance("PKIX").apply { init(store) }.trustManagers[0] as X509TrustManager
    }

    @Test fun `an invitation is listed and revoked, and a role arrives as a flow`() = test {
        val rules = File(folder.root, "rules.json")
        rules.writeText("""{"project/{owner}/*":{"roles":{"owner":"manage","editor":"write"}}}""")
        val hub = hub("--dev", "--rules=$rules")
        val (ada, bob) = listOf("ada", "bob").map { device(hub, it) }
        ada.keyspace("project/ada/1").awaitLoaded()
        val code = ada.grants.invite("project/ada/1", "editor").code
        assertEquals(listOf("ada"), ada.grants.invitations("project/ada/1").map { it.maker })
        ada.grants.revoke("project/ada/1", code)
        assertEquals(Done, bob.syncOnce(PATIENCE))
        fails<DeniedException> { bob.grants.accept(code) }
        fails<DeniedException> { bob.grants.previewDeleteUser("ada") }
        ada.grants.set("project/ada/1", "bob", "editor")
        assertEquals(Access.WRITE, bob.grants.mineFlow().first { it.isNotEmpty() }.single().access)
    }

    @Test fun `the self-test passes, and fails without its hub`() = test {
        val hub = hub("--dev")
        val checks = SelfTest.run(folder.newFolder("test"), "ada", hub.url) { hub.devToken("ada") }
        assertEquals(List(6) { null }, checks.map { it.error })
        assertEquals(emptyList<String>(), File(folder.root, "test").list()!!.asList())
        val failed = SelfTest.run(folder.root, "ada", hub.url) { error("no token") }.filter { it.error != null }
        assertEquals(listOf(checks.last().name), failed.map { it.name })
    }

    @Test fun `the manual's program runs`() = test {
        val hub = hub("--dev")
        manual(folder.root, hub.url) { hub.devToken("ada") }
    }

    @Test fun `the examples of the other pages run`() = test {
        val hub = hub("--dev")
        manual.delivery.example(folder.newFolder(), hub.url, hub.devToken("ada"))
        manual.attachments.example(folder.newFolder())
        manual.presence.example(folder.newFolder())
        manual.queries.example(folder.newFolder())
        manual.document.example(folder.newFolder())
        manual.seeds.example(folder.newFolder())
        manual.text.example(folder.newFolder())
    }
}
