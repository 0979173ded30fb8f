package syncline;

import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertThrows;
import static syncline.Java.await;

import java.io.File;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CancellationException;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Consumer;
import kotlinx.serialization.json.JsonObject;
import org.junit.Test;

public class JavaTest extends Case {
  @Test
  public void javaWritesWatchesAndSyncs() throws Exception {
    Hub login = hub("--dev");
    String hub = login.getUrl();
    File folder = getFolder().getRoot();
    Executor executor = Runnable::run;
    BlockingQueue<List<String>> seen = new LinkedBlockingQueue<>();
    Consumer<List<String>> show = seen::add;

    // docs/kotlin.md shows these lines.
    Database db = Java.open(folder, "shop", "ada", hub, new Options(), () -> login.devToken("ada"));
    Keyspace shop = await(c -> db.keyspace("shop", c));
    await(c -> shop.update(tx -> tx.json("order/7").put("{\"status\":\"open\"}"), c));
    String json = await(c -> shop.json("order/7").get(c));
    Future<?> watch = Java.subscribe(shop.keysFlow("order/"), executor, show);
    Future<SyncResult> sync = Java.future(c -> db.syncOnce(25_000L, c));

    kept(db);
    assertEquals("{\"status\":\"open\"}", json);
    assertEquals(SyncResult.Done.INSTANCE, sync.get());
    assertEquals(Arrays.asList("order/7"), seen.take());
    await(c -> shop.update(tx -> tx.counter("order/count").add(1), c));
    assertEquals(Arrays.asList("order/7", "order/count"), seen.take());
    watch.cancel(false);
    assertThrows(CancellationException.class, watch::get);

    String declaration = "{\"keyspaces\":\"shop\",\"tables\":{\"orders\":{\"prefix\":\"\",\"columns\":[\"status\"]}}}";
    Tables tables = await(c -> db.tables("sales", declaration, c));
    String sql = "SELECT key FROM orders WHERE status = ?";
    List<JsonObject> rows = await(c -> tables.query(JsonObject.Companion.serializer(), sql, Arrays.asList("open"), c));
    assertEquals("[{\"key\":\"order/7\"}]", rows.toString());
    List<String> warnings = await(c -> tables.warnings(c));
    assertEquals(Arrays.asList(), warnings);
    assertThrows(InvalidArgumentException.class, () -> await(c -> shop.json("order/7").put("{", c)));
  }

  @Test
  public void anInterruptEndsAWait() throws Exception {
    Database db = kept(Java.open(null, "a", null, null, new Options(), null));
    Database other = kept(Java.open(null, "b", null, null, new Options(), null));
    Keyspace shop = await(c -> db.keyspace("shop", c));
    Keyspace far = await(c -> other.keyspace("shop", c));
    String version = await(c -> far.update(tx -> tx.counter("n").add(1), c));
    Thread.currentThread().interrupt();
    assertThrows(InterruptedException.class, () -> await(c -> shop.awaitVersion(version, Goal.HERE, c)));
  }
}
