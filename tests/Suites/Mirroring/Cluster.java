import java.nio.file.Path;
import java.time.Duration;
import java.util.*;
import java.util.stream.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.*;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.*;

/** Nodes of either system, and Java clients for them. */
final class Cluster {
    static final int NODES = 3;

    final String bootstrap;
    final int port;
    final Admin admin;
    private final String launcher;
    private final Path directory;
    private final int nodes;

    Cluster(String launcher, Path directory, int port, int nodes) {
        this.launcher = launcher;
        this.directory = directory;
        this.port = port;
        this.nodes = nodes;
        bootstrap = IntStream.range(0, nodes).mapToObj(i -> "127.0.0.1:" + (port + i)).collect(Collectors.joining(","));
        admin = Admin.create(configure(Map.of()));
    }

    void start(String... settings) throws Exception {
        var sets = Stream.of(settings).flatMap(setting -> Stream.of("--set", setting));
        launch("start", Stream.concat(Stream.of("--nodes", nodes, "--port", port), sets).toArray());
    }

    void stop() throws Exception {
        launch("stop");
    }

    void kill(int node) throws Exception {
        launch("kill", "--node", node);
    }

    void restart(int node) throws Exception {
        launch("restart", "--node", node);
    }

    /** Runs `actorbroker links` against this cluster. */
    String links(String link, String arguments) throws Exception {
        return Shell.run("actorbroker links --bootstrap-server " + bootstrap + " --link " + link + " " + arguments);
    }

    Path firstSegment(int node, TopicPartition partition) {
        return directory.resolve("data-%d/%s/%020d.log".formatted(node, partition, 0));
    }

    void awaitInSync() throws Exception {
        Checks.eventually(() -> {
            Checks.requireEqual("brokers of " + this, nodes, admin.describeCluster().nodes().get().size());
            var names = admin.listTopics(new ListTopicsOptions().listInternal(true)).names().get();
            for (var topic : admin.describeTopics(names).allTopicNames().get().values()) {
                for (var partition : topic.partitions()) {
                    Checks.require(partition.leader() != null && partition.isr().size() == partition.replicas().size(),
                        topic.name() + " is under-replicated on " + this + ": " + partition);
                }
            }
        });
    }

    void createTopic(String name, int partitions, int replicas, Map<String, String> settings) throws Exception {
        var all = new HashMap<>(settings);
        all.put("min.insync.replicas", replicas > 1 ? "2" : "1");
        admin.createTopics(List.of(new NewTopic(name, partitions, (short) replicas).configs(all))).all().get();
        // Kafka can reject a producer's first batch and accept its second while a partition is being created.
        Checks.eventually(() -> offsets(name, OffsetSpec.latest()));
    }

    void deleteRecords(String topic, long before) throws Exception {
        admin.deleteRecords(Map.of(new TopicPartition(topic, 0), RecordsToDelete.beforeOffset(before))).all().get();
    }

    void set(String topic, String key, String value) throws Exception {
        var change = new AlterConfigOp(new ConfigEntry(key, value), AlterConfigOp.OpType.SET);
        admin.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.TOPIC, topic), List.of(change))).all().get();
    }

    String setting(String topic, String key) throws Exception {
        var resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
        return admin.describeConfigs(List.of(resource)).all().get().get(resource).get(key).value();
    }

    List<TopicPartitionInfo> describe(String topic) throws Exception {
        return admin.describeTopics(List.of(topic)).allTopicNames().get().get(topic).partitions();
    }

    Map<TopicPartition, Long> offsets(String topic, OffsetSpec spec) throws Exception {
        var request = describe(topic).stream().collect(Collectors.toMap(info -> new TopicPartition(topic, info.partition()), info -> spec));
        var offsets = new HashMap<TopicPartition, Long>();
        admin.listOffsets(request).all().get().forEach((partition, result) -> offsets.put(partition, result.offset()));
        return offsets;
    }

    KafkaProducer<String, String> producer(Map<String, ?> settings) {
        return new KafkaProducer<>(configure(settings), new StringSerializer(), new StringSerializer());
    }

    KafkaConsumer<String, String> consumer(Map<String, ?> settings) {
        var all = configure(settings);
        all.putAll(Map.of("isolation.level", "read_committed", "auto.offset.reset", "earliest", "enable.auto.commit", false));
        return new KafkaConsumer<>(all, new StringDeserializer(), new StringDeserializer());
    }

    /** Returns a topic's committed records in order. Reads up to the high watermark, so a hanging transaction fails the call. */
    List<StoredRecord> readCommitted(String topic) throws Exception {
        var remaining = offsets(topic, OffsetSpec.latest());
        var records = new ArrayList<StoredRecord>();
        long deadline = System.nanoTime() + Checks.TIMEOUT.toNanos();
        try (var consumer = consumer(Map.of("fetch.max.wait.ms", 50))) {
            consumer.assign(remaining.keySet());
            while (!remaining.isEmpty()) {
                Checks.require(System.nanoTime() < deadline, "A read-committed consumer of " + this + " did not reach " + remaining);
                consumer.poll(Duration.ofMillis(50)).forEach(record -> records.add(StoredRecord.of(record)));
                remaining.entrySet().removeIf(end -> consumer.position(end.getKey()) >= end.getValue());
            }
        }
        return StoredRecord.sorted(records);
    }

    @Override
    public String toString() {
        return directory.getFileName().toString();
    }

    private Map<String, Object> configure(Map<String, ?> settings) {
        var all = new HashMap<String, Object>(settings);
        all.put("bootstrap.servers", bootstrap);
        return all;
    }

    private void launch(String verb, Object... arguments) throws Exception {
        Shell.run(Stream.concat(Stream.of(launcher, verb, "--dir", directory), Stream.of(arguments)).map(Object::toString).toList());
    }
}
