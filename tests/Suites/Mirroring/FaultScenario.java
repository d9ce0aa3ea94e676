import java.util.*;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;

/** Mirrors idempotent, transactional and compacted load while brokers of both clusters are killed, then compares the clusters. */
final class FaultScenario {
    private static final String LINK = "under-faults";
    private static final String IDEMPOTENT = "load.idempotent";
    private static final String TRANSACTIONAL = "load.transactional";
    private static final String COMPACTED = "load.compacted";
    private static final String SPARSE = "load.sparse";
    private static final String LATE = "load.late";
    private static final List<String> ACTIVE_TOPICS = List.of(IDEMPOTENT, TRANSACTIONAL, COMPACTED);

    private final Cluster source;
    private final Cluster target;
    private final int rounds;
    private final Random random;
    private final Comparison comparison;
    private final List<ProducerWorker> producers = new ArrayList<>();

    FaultScenario(Cluster source, Cluster target, int rounds, Random random) {
        this.source = source;
        this.target = target;
        this.rounds = rounds;
        this.random = random;
        comparison = new Comparison(source, target);
    }

    void run() throws Exception {
        startLoad();
        createSparseTopic();
        target.links(LINK, "--create --source " + source.bootstrap + " --topics 'load\\..*'");
        awaitMirrored(ACTIVE_TOPICS);
        changeSource();
        for (int round = 1; round <= rounds; round++) {
            killBrokers(round);
        }
        Worker.stop(producers);
        awaitMirrored(List.of(IDEMPOTENT, TRANSACTIONAL, COMPACTED, SPARSE, LATE));

        Checks.check("faults: the mirror follows partitions, settings and the log start", this::checkFollowing);
        for (var topic : List.of(IDEMPOTENT, TRANSACTIONAL, SPARSE, LATE)) {
            Checks.check("faults: every replica of " + topic + " has the source's bytes", () -> comparison.compareBatches(topic));
        }
        for (var topic : List.of(IDEMPOTENT, TRANSACTIONAL)) {
            Checks.check("faults: read-committed consumers agree on " + topic, () -> comparison.compareCommitted(topic, committed(topic)));
        }
        Checks.check("faults: both sides compact to the same records", () -> comparison.compareCompacted(COMPACTED, committed(COMPACTED)));
        Checks.check("faults: links --verify finds no difference",
            () -> target.links(LINK, "--verify").lines().reduce("", (previous, last) -> last));
        Checks.check("faults: a producer's error names the link", this::checkRejection);
        Checks.check("faults: producers continue after the promotion", this::checkPromotion);
    }

    private void startLoad() throws Exception {
        source.createTopic(IDEMPOTENT, 3, Cluster.NODES, Map.of());
        source.createTopic(TRANSACTIONAL, 3, Cluster.NODES, Map.of());
        source.createTopic(COMPACTED, 2, Cluster.NODES,
            Map.of("cleanup.policy", "compact", "segment.ms", "2000", "min.cleanable.dirty.ratio", "0.01"));
        producers.addAll(List.of(
            new ProducerWorker(source, IDEMPOTENT, "none", null),
            new ProducerWorker(source, IDEMPOTENT, "gzip", null),
            new ProducerWorker(source, TRANSACTIONAL, "lz4", "first"),
            new ProducerWorker(source, TRANSACTIONAL, "zstd", "second"),
            new ProducerWorker(source, COMPACTED, "snappy", "third")));
        Worker.start(producers);
    }

    /** Creates a log with gaps that starts inside a batch. It has one replica and is compacted once, so its bytes then stay constant. */
    private void createSparseTopic() throws Exception {
        source.createTopic(SPARSE, 1, 1, Map.of("segment.ms", "500", "min.cleanable.dirty.ratio", "0.01"));
        ProducerWorker.fill(source, SPARSE, "sparse", 400);
        var partition = new TopicPartition(SPARSE, 0);
        var leader = source.describe(SPARSE).get(0).leader();
        int uncompacted = RawBatch.readAll(leader, partition, 0).size();
        source.set(SPARSE, "cleanup.policy", "compact");
        Checks.eventually(() -> Checks.require(RawBatch.readAll(leader, partition, 0).size() < uncompacted, "Kafka has not compacted"));
        source.set(SPARSE, "cleanup.policy", "delete");
        var batch = RawBatch.readAll(leader, partition, 0).stream().filter(candidate -> candidate.records() > 1).findFirst().orElseThrow();
        Checks.eventually(() -> source.deleteRecords(SPARSE, batch.baseOffset() + 1));
    }

    private void changeSource() throws Exception {
        source.admin.createPartitions(Map.of(IDEMPOTENT, NewPartitions.increaseTo(4))).all().get();
        source.set(IDEMPOTENT, "max.message.bytes", "2000000");
        source.createTopic(LATE, 1, Cluster.NODES, Map.of("message.timestamp.type", "LogAppendTime"));
        ProducerWorker.fill(source, LATE, null, 200);
    }

    /** Kills both leaders of a partition. Every second round kills the whole target, which must then resume from its disks. */
    private void killBrokers(int round) throws Exception {
        int partition = random.nextInt(3);
        int sourceNode = source.describe(TRANSACTIONAL).get(partition).leader().id();
        var targetNodes = round % 2 == 0 ? List.of(1, 2, 3) : List.of(target.describe(TRANSACTIONAL).get(partition).leader().id());
        Checks.log("round " + round + ": killing Kafka's node " + sourceNode + " and ActorBroker's " + targetNodes);
        for (int node : targetNodes) {
            target.kill(node);
        }
        Worker.awaitProgress(producers, random.nextInt(200));
        source.kill(sourceNode);
        for (int node : targetNodes) {
            target.restart(node);
        }
        source.restart(sourceNode);
        Worker.awaitProgress(producers, 200);
        source.awaitInSync();
        target.awaitInSync();
        awaitMirrored(ACTIVE_TOPICS);
    }

    private void awaitMirrored(List<String> topics) throws Exception {
        try {
            for (var topic : topics) {
                comparison.awaitMirrored(topic);
            }
        } catch (AssertionError | ExecutionException error) {
            throw new AssertionError(error.getMessage() + "\n" + target.links(LINK, "--describe"), error);
        }
    }

    private String checkFollowing() throws Exception {
        source.deleteRecords(LATE, 100);
        Checks.eventually(() -> {
            Checks.requireEqual("max.message.bytes", "2000000", target.setting(IDEMPOTENT, "max.message.bytes"));
            Checks.requireEqual("cleanup.policy", "compact", target.setting(COMPACTED, "cleanup.policy"));
            for (var topic : List.of(IDEMPOTENT, SPARSE, LATE)) {
                var start = OffsetSpec.earliest();
                Checks.requireEqual("log start offsets", source.offsets(topic, start), target.offsets(topic, start));
            }
        });
        return "";
    }

    private String checkRejection() throws Exception {
        try (var producer = target.producer(Map.of())) {
            producer.send(new ProducerRecord<>(IDEMPOTENT, "rejected")).get();
            throw new AssertionError("The mirror accepted a record");
        } catch (ExecutionException error) {
            Checks.require(error.getMessage().contains(LINK), error.getMessage());
            return error.getCause().getClass().getSimpleName();
        }
    }

    private String checkPromotion() throws Exception {
        target.links(LINK, "--promote");
        var moved = producers.stream().map(producer -> producer.movedTo(target)).toList();
        producers.addAll(moved);
        Worker.start(moved);
        Worker.awaitProgress(moved, 200);
        Worker.stop(moved);
        for (var topic : List.of(IDEMPOTENT, TRANSACTIONAL)) {
            Checks.requireSameItems(topic, committed(topic), target.readCommitted(topic));
        }
        return Worker.committedBy(moved).size() + " new records";
    }

    private List<StoredRecord> committed(String topic) {
        return Worker.committedBy(producers.stream().filter(producer -> producer.topic.equals(topic)).toList());
    }
}
