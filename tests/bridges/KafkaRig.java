// Usage: java -cp 'JARS/*' KafkaRig.java FOLDER
//
// Runs Apache's broker on loopback, and lets a test use Apache's own clients on it. Each line of the
// input is a command of run(), with tabs between its words. The answer has any number of lines, and
// then "ok" or "failed". The broker ends with the input.

import java.io.*;
import java.net.*;
import java.nio.file.*;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.*;
import org.apache.kafka.common.acl.*;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.resource.*;
import org.apache.kafka.common.serialization.*;
import org.apache.kafka.common.utils.AppInfoParser;

public class KafkaRig {
  private final Broker broker;
  private final Admin admin;
  private KafkaProducer<String, String> transaction;

  public static void main(String[] arguments) throws Exception {
    System.setProperty("org.slf4j.simpleLogger.defaultLogLevel", "error");
    var rig = new KafkaRig(new Broker(Path.of(arguments[0])));
    var input = new BufferedReader(new InputStreamReader(System.in));
    for (String line; (line = input.readLine()) != null; ) {
      try {
        rig.run(line.split("\t"));
        System.out.println("ok");
      } catch (Exception error) {
        System.out.println(error + "\nfailed");
      }
    }
    System.exit(0);
  }

  private KafkaRig(Broker broker) throws Exception {
    this.broker = broker;
    broker.start();
    admin = Admin.create(settings());
  }

  private void run(String[] words) throws Exception {
    switch (words[0]) {
      case "addresses" -> System.out.println(broker.plain + "\n" + broker.secured);
      case "version" -> System.out.println(AppInfoParser.getVersion());
      case "kill" -> broker.kill();
      case "start" -> broker.start();
      case "create" -> create(words[1], Integer.parseInt(words[2]));
      case "grow" -> grow(words[1], Integer.parseInt(words[2]));
      case "delete" -> admin.deleteTopics(List.of(words[1])).all().get();
      case "expire" -> expire(words[1]);
      case "set" -> set(words[1], words[2], words[3]);
      case "allow" -> allow(words[1], words[2], words[3]);
      case "read" -> read(words[1], "read_committed");
      case "read-uncommitted" -> read(words[1], "read_uncommitted");
      case "send" -> send(new ProducerRecord<>(words[1], Integer.valueOf(words[2]), words[3], words[4]));
      case "begin" -> begin();
      case "commit" -> end(transaction::commitTransaction);
      case "abort" -> end(transaction::abortTransaction);
      case "state" -> System.out.println(
          admin.describeTransactions(List.of(words[1])).description(words[1]).get().state());
      default -> throw new IllegalArgumentException("there is no command " + words[0]);
    }
  }

  private Map<String, Object> settings(String... pairs) {
    var settings = new HashMap<String, Object>(Map.of("bootstrap.servers", broker.plain));
    for (int i = 0; i < pairs.length; i += 2) settings.put(pairs[i], pairs[i + 1]);
    return settings;
  }

  // The controller confirms a change before the broker knows it.
  private static void await(Callable<Boolean> condition) throws Exception {
    for (long end = System.nanoTime() + TimeUnit.MINUTES.toNanos(1); System.nanoTime() < end; ) {
      try {
        if (condition.call()) return;
      } catch (ExecutionException error) {
        if (!(error.getCause() instanceof UnknownTopicOrPartitionException)) throw error;
      }
    }
    throw new TimeoutException("the broker didn't take up the change");
  }

  private List<TopicPartition> partitions(String topic) throws Exception {
    var described = admin.describeTopics(List.of(topic)).allTopicNames().get().get(topic);
    return described.partitions().stream().map(each -> new TopicPartition(topic, each.partition())).toList();
  }

  private void create(String topic, int count) throws Exception {
    admin.createTopics(List.of(new NewTopic(topic, count, (short) 1))).all().get();
    await(() -> partitions(topic).size() == count);
  }

  private void grow(String topic, int count) throws Exception {
    admin.createPartitions(Map.of(topic, NewPartitions.increaseTo(count))).all().get();
    await(() -> partitions(topic).size() == count);
  }

  // Deletes all messages, as retention does.
  private void expire(String topic) throws Exception {
    for (var partition : partitions(topic))
      admin.deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(-1))).all().get();
  }

  private void set(String topic, String name, String value) throws Exception {
    var resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
    var change = new AlterConfigOp(new ConfigEntry(name, value), AlterConfigOp.OpType.SET);
    admin.incrementalAlterConfigs(Map.of(resource, List.of(change))).all().get();
    // The broker applies changes in order, but shows a setting before its logs obey it.
    create("after-" + UUID.randomUUID(), 1);
  }

  private void allow(String operation, String type, String name) throws Exception {
    var right = new AclBinding(
        new ResourcePattern(ResourceType.fromString(type), name, PatternType.LITERAL),
        new AccessControlEntry(
            "User:syncline", "*", AclOperation.fromString(operation), AclPermissionType.ALLOW));
    admin.createAcls(List.of(right)).all().get();
    await(() -> !admin.describeAcls(right.toFilter()).values().get().isEmpty());
  }

  // Prints the partition, key and value of each message. A removal has the value "gone".
  private void read(String topic, String isolation) throws Exception {
    // The broker confirms a commit before it shows the messages.
    var ending = new ListTransactionsOptions().filterStates(
        List.of(TransactionState.PREPARE_COMMIT, TransactionState.PREPARE_ABORT));
    await(() -> admin.listTransactions(ending).all().get().isEmpty());
    var settings =
        settings("isolation.level", isolation, "fetch.max.wait.ms", "10", "auto.offset.reset", "earliest");
    try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      var partitions = partitions(topic);
      consumer.assign(partitions);
      var ends = consumer.endOffsets(partitions);
      await(() -> {
        for (var each : consumer.poll(Duration.ofMillis(20)))
          System.out.println(
              each.partition() + "\t" + each.key() + "\t" + Objects.toString(each.value(), "gone"));
        return partitions.stream().allMatch(each -> consumer.position(each) >= ends.get(each));
      });
    }
  }

  private KafkaProducer<String, String> producer(String... pairs) {
    return new KafkaProducer<>(settings(pairs), new StringSerializer(), new StringSerializer());
  }

  private void send(ProducerRecord<String, String> message) throws Exception {
    if (transaction != null) {
      transaction.send(message).get();
      return;
    }
    try (var producer = producer()) {
      producer.send(message).get();
    }
  }

  private void begin() {
    transaction = producer("transactional.id", "rig");
    transaction.initTransactions();
    transaction.beginTransaction();
  }

  private void end(Runnable decide) {
    decide.run();
    transaction.close();
    transaction = null;
  }
}

// One process that is broker and controller. At `plain`, a client may do everything. `secured` has TLS
// with FOLDER/broker.pem, and takes the user "syncline" with the password "hunter2", who has no rights.
class Broker {
  private final List<Socket> reserved = new ArrayList<>();
  final String plain = reserveAddress();
  final String secured = reserveAddress();
  private final Path folder;
  private volatile Process process;

  Broker(Path folder) throws Exception {
    this.folder = folder;
    makeCertificate();
    Path file = Files.writeString(folder.resolve("broker.properties"), """
        process.roles=broker,controller
        node.id=1
        listeners=PLAINTEXT://%1$s,SASL_SSL://%2$s,CONTROLLER://%3$s
        listener.security.protocol.map=PLAINTEXT:PLAINTEXT,SASL_SSL:SASL_SSL,CONTROLLER:PLAINTEXT
        controller.listener.names=CONTROLLER
        controller.quorum.voters=1@%3$s
        log.dirs=%4$s/data
        ssl.keystore.type=PEM
        ssl.keystore.location=broker.key
        sasl.enabled.mechanisms=SCRAM-SHA-512,PLAIN
        listener.name.sasl_ssl.plain.sasl.jaas.config=\
        org.apache.kafka.common.security.plain.PlainLoginModule required user_syncline="hunter2";
        listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config=\
        org.apache.kafka.common.security.scram.ScramLoginModule required;
        authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
        super.users=User:ANONYMOUS
        offsets.topic.num.partitions=1
        offsets.topic.replication.factor=1
        transaction.state.log.num.partitions=1
        transaction.state.log.replication.factor=1
        transaction.state.log.min.isr=1
        transaction.abort.timed.out.transaction.cleanup.interval.ms=200
        log.retention.ms=-1
        log.cleaner.backoff.ms=200
        log.cleaner.min.cleanable.ratio=0
        log.cleaner.delete.retention.ms=1
        log.cleaner.dedupe.buffer.size=2000000
        num.network.threads=1
        """.formatted(plain, secured, reserveAddress(), folder));
    String[] format = {"format", "--cluster-id=" + Uuid.randomUuid(), "--config=" + file,
                       "--add-scram", "SCRAM-SHA-512=[name=syncline,password=hunter2]"};
    if (kafka.tools.StorageTool.execute(format, System.err) != 0) throw new IOException("formatting failed");
    Runtime.getRuntime().addShutdownHook(new Thread(this::kill));
  }

  // The kernel gives this port to no other program, but the broker can ask for it by its number.
  private String reserveAddress() throws IOException {
    var socket = new Socket();
    reserved.add(socket);
    socket.setReuseAddress(true);
    socket.bind(new InetSocketAddress("127.0.0.1", 0));
    return "127.0.0.1:" + socket.getLocalPort();
  }

  private Process spawn(String... words) throws IOException {
    return new ProcessBuilder(words).directory(folder.toFile()).redirectErrorStream(true).start();
  }

  private void makeCertificate() throws Exception {
    String command = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout broker.key"
        + " -out broker.pem -subj /CN=127.0.0.1 -addext subjectAltName=IP:127.0.0.1";
    if (spawn(command.split(" ")).waitFor() != 0) throw new IOException(command + " failed");
    byte[] certificate = Files.readAllBytes(folder.resolve("broker.pem"));
    Files.write(folder.resolve("broker.key"), certificate, StandardOpenOption.APPEND);
  }

  // After kill(), the broker goes on with its data and at its addresses.
  void start() throws IOException {
    if (process != null && process.isAlive()) return;
    process = spawn(System.getProperty("java.home") + "/bin/java", "-Xmx512m", "-XX:TieredStopAtLevel=1",
                    "-XX:+UseSerialGC", "-Dorg.slf4j.simpleLogger.defaultLogLevel=error",
                    "-Dorg.slf4j.simpleLogger.log.kafka.server.KafkaRaftServer=info",
                    "-cp", System.getProperty("java.class.path"), "kafka.Kafka", "broker.properties");
    var log = process.inputReader();
    if (log.lines().peek(System.err::println).noneMatch(line -> line.contains("Kafka Server started")))
      throw new IOException("the broker has ended");
    CompletableFuture.runAsync(() -> log.lines().forEach(System.err::println));
  }

  void kill() {
    if (process != null) process.destroyForcibly().onExit().join();
  }
}
