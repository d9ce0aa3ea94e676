import java.util.*;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;

/** Compares a topic with its mirror through Kafka's protocol, without relying on what the link reports. */
record Comparison(Cluster source, Cluster target) {
    /** Waits until the mirror has reached the source's current end offsets. */
    void awaitMirrored(String topic) throws Exception {
        var ends = source.offsets(topic, OffsetSpec.latest());
        Checks.eventually(() -> {
            var mirrored = target.offsets(topic, OffsetSpec.latest());
            Checks.require(ends.keySet().stream().allMatch(partition -> mirrored.getOrDefault(partition, -1L) >= ends.get(partition)),
                "The mirror is at " + mirrored + ", and the source at " + ends);
        });
    }

    String compareBatches(String topic) throws Exception {
        var all = new ArrayList<RawBatch>();
        for (var start : source.offsets(topic, OffsetSpec.earliest()).entrySet()) {
            // The last markers, and the followers' high watermarks, may still be in flight.
            Checks.eventually(() -> all.addAll(compareReplicas(start.getKey(), start.getValue())));
        }
        Checks.require(!all.isEmpty(), topic + " is empty");
        return "%d batches, %d records, %d markers".formatted(
            all.size(), all.stream().mapToInt(RawBatch::records).sum(), all.stream().filter(RawBatch::isMarker).count());
    }

    String compareCommitted(String topic, List<StoredRecord> committed) throws Exception {
        for (var cluster : List.of(source, target)) {
            Checks.requireSameItems(topic + " on " + cluster, committed, cluster.readCommitted(topic));
        }
        return committed.size() + " records";
    }

    /** Each cluster compacts on its own schedule. Both must have every key's latest record, and only committed records. */
    String compareCompacted(String topic, List<StoredRecord> committed) throws Exception {
        var known = new HashSet<>(committed);
        for (var cluster : List.of(source, target)) {
            Checks.eventually(() -> Checks.require(cluster.readCommitted(topic).size() < known.size(), cluster + " has not compacted"));
            var records = cluster.readCommitted(topic);
            records.forEach(record -> Checks.require(known.contains(record), cluster + " has an uncommitted record: " + record));
            Checks.requireSameItems("latest records on " + cluster, latestByKey(committed), latestByKey(records));
        }
        return committed.size() + " records, " + latestByKey(committed).size() + " keys";
    }

    private List<RawBatch> compareReplicas(TopicPartition partition, long start) throws Exception {
        var original = source.describe(partition.topic()).get(partition.partition());
        var replicas = target.describe(partition.topic()).get(partition.partition()).replicas();
        Checks.require(replicas.size() >= original.replicas().size(), partition + " has fewer replicas than its source");
        var expected = RawBatch.readAll(original.leader(), partition, start);
        for (var replica : replicas) {
            Checks.requireSameItems(partition + " on node " + replica.id(), expected, RawBatch.readAll(replica, partition, start));
        }
        return expected;
    }

    private static List<StoredRecord> latestByKey(List<StoredRecord> records) {
        var latest = new HashMap<String, StoredRecord>();
        records.forEach(record -> latest.put(record.key(), record));
        return StoredRecord.sorted(latest.values());
    }
}
