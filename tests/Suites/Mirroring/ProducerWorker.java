import java.util.*;
import java.util.concurrent.Future;
import org.apache.kafka.clients.producer.*;

/** An idempotent producer. Its keys repeat, and some records are tombstones. With a transactional id, it aborts every third transaction. */
final class ProducerWorker extends Worker {
    private static final int RECORDS_PER_ROUND = 30;
    private static final int KEYS = 200;
    private static final int INTERVAL_MS = 100;

    final String topic;
    volatile long firstCommitNanos;
    volatile long lastCommitNanos;
    private final Cluster cluster;
    private final String compression;
    private final String transactionalId;
    private final Random random = new Random();

    ProducerWorker(Cluster cluster, String topic, String compression, String transactionalId) {
        this.cluster = cluster;
        this.topic = topic;
        this.compression = compression;
        this.transactionalId = transactionalId;
    }

    /** Commits at least the given number of records. */
    static void fill(Cluster cluster, String topic, String transactionalId, int records) throws Exception {
        var producer = List.of(new ProducerWorker(cluster, topic, "lz4", transactionalId));
        start(producer);
        awaitProgress(producer, records);
        stop(producer);
    }

    /** Returns a new instance of the same application for another cluster. */
    ProducerWorker movedTo(Cluster other) {
        return new ProducerWorker(other, topic, compression, transactionalId);
    }

    @Override
    protected void run() throws Exception {
        var settings = new HashMap<String, Object>(Map.of("compression.type", compression, "metadata.max.age.ms", 2000));
        settings.put("transactional.id", transactionalId);
        try (var producer = cluster.producer(settings)) {
            if (transactionalId != null) {
                producer.initTransactions();
            }
            for (int round = 1; !stopping; round++) {
                if (transactionalId == null) {
                    recordCommit(send(producer));
                } else {
                    transact(producer, round % 3 != 0);
                }
                Thread.sleep(INTERVAL_MS);
            }
        }
    }

    @Override
    public String toString() {
        return "The " + compression + " producer of " + topic + " on " + cluster;
    }

    private void transact(Producer<String, String> producer, boolean commit) throws Exception {
        producer.beginTransaction();
        var records = send(producer);
        if (commit) {
            producer.commitTransaction();
            recordCommit(records);
        } else {
            producer.abortTransaction();
        }
    }

    private List<StoredRecord> send(Producer<String, String> producer) throws Exception {
        var pending = new IdentityHashMap<ProducerRecord<String, String>, Future<RecordMetadata>>();
        for (int i = 0; i < RECORDS_PER_ROUND; i++) {
            var value = i == 0 ? null : Long.toHexString(random.nextLong()).repeat(1 + random.nextInt(8));
            var record = new ProducerRecord<>(topic, "key-" + random.nextInt(KEYS), value);
            record.headers().add("index", new byte[] {(byte) i});
            pending.put(record, producer.send(record));
        }
        var stored = new ArrayList<StoredRecord>();
        for (var entry : pending.entrySet()) {
            stored.add(StoredRecord.of(entry.getKey(), entry.getValue().get()));
        }
        return stored;
    }

    private void recordCommit(List<StoredRecord> records) {
        lastCommitNanos = System.nanoTime();
        if (committed.isEmpty()) {
            firstCommitNanos = lastCommitNanos;
        }
        committed.addAll(records);
    }
}
