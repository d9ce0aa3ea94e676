import java.time.Duration;
import java.util.*;

/** A group's only member. It commits after every poll, so any repeated or missing record is the cluster's fault. */
final class ConsumerWorker extends Worker {
    private static final Duration INTERVAL = Duration.ofMillis(100);

    final String protocol;
    private final Cluster cluster;
    private final List<String> topics;
    private final int recordsPerPoll;

    ConsumerWorker(Cluster cluster, List<String> topics, String protocol, int recordsPerPoll) {
        this.cluster = cluster;
        this.topics = topics;
        this.protocol = protocol;
        this.recordsPerPoll = recordsPerPoll;
    }

    @Override
    protected void run() throws Exception {
        var settings = Map.of("group.id", "orders-" + protocol, "group.protocol", protocol, "max.poll.records", recordsPerPoll);
        try (var consumer = cluster.consumer(settings)) {
            consumer.subscribe(topics);
            while (!stopping) {
                var records = consumer.poll(INTERVAL);
                consumer.commitSync(records.nextOffsets());
                records.forEach(record -> committed.add(StoredRecord.of(record)));
                Thread.sleep(INTERVAL.toMillis());
            }
        }
    }

    @Override
    public String toString() {
        return "The " + protocol + " group on " + cluster;
    }
}
