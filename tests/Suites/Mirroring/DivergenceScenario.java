import com.fasterxml.jackson.databind.*;
import java.nio.channels.FileChannel;
import java.nio.file.StandardOpenOption;
import java.util.*;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;

/** Changes Kafka's logs while a link is paused. Each partition must stop with the reason, and the reported command must resolve it. */
record DivergenceScenario(Cluster source, Cluster target) {
    private static final String LINK = "diverging";

    // Each topic is named after its expected stop reason.
    private static final String GAP = "retention-gap";
    private static final String RECREATED = "topic-recreated";
    private static final String TRUNCATED = "source-truncated";
    private static final List<String> TOPICS = List.of(GAP, RECREATED, TRUNCATED);

    void run() throws Exception {
        for (var topic : TOPICS) {
            source.createTopic(topic, 1, 1, Map.of());
            ProducerWorker.fill(source, topic, null, 100);
        }
        target.links(LINK, "--create --source " + source.bootstrap + " --topics '" + String.join("|", TOPICS) + "'");
        var comparison = new Comparison(source, target);
        var mirrored = new HashMap<String, List<StoredRecord>>();
        for (var topic : TOPICS) {
            comparison.awaitMirrored(topic);
            mirrored.put(topic, target.readCommitted(topic));
        }

        target.links(LINK, "--pause");
        loseLogTail();
        source.admin.deleteTopics(List.of(RECREATED)).all().get();
        source.createTopic(RECREATED, 1, 1, Map.of());
        // The new logs are longer than the mirrors, so the end offsets do not reveal the changes.
        for (var topic : TOPICS) {
            ProducerWorker.fill(source, topic, null, mirrored.get(topic).size() + 100);
        }
        source.deleteRecords(GAP, mirrored.get(GAP).size() + 50);
        target.links(LINK, "--resume");

        for (var topic : TOPICS) {
            Checks.check("divergence: " + topic + " stops the mirror until it is resolved", () -> {
                Checks.eventually(() -> {
                    var status = describe(topic);
                    Checks.requireEqual(status.toString(), topic, status.path("stopReason").asText());
                });
                Checks.requireSameItems("the stopped mirror", mirrored.get(topic), target.readCommitted(topic));
                Shell.run(describe(topic).get("remedy").asText() + " --yes --bootstrap-server " + target.bootstrap);
                return comparison.compareBatches(topic);
            });
        }
    }

    /** Simulates a power failure of the only replica. */
    private void loseLogTail() throws Exception {
        int node = source.describe(TRUNCATED).get(0).leader().id();
        source.kill(node);
        try (var segment = FileChannel.open(source.firstSegment(node, new TopicPartition(TRUNCATED, 0)), StandardOpenOption.WRITE)) {
            segment.truncate(segment.size() / 2);
        }
        source.restart(node);
        Checks.eventually(() -> source.offsets(TRUNCATED, OffsetSpec.latest()));
        source.awaitInSync();
    }

    private JsonNode describe(String topic) throws Exception {
        return new ObjectMapper().readTree(target.links(LINK, "--describe --json --topic " + topic)).at("/0/topics/0/partitions/0");
    }
}
