// An ordinary consumer that prints "PARTITION OFFSET" for each record, and retries the value "poison" without end:
//   SteeredConsumer TOPIC [NAME=VALUE ...]
// With on.poison=crash, it dies instead, without leaving its group.
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Properties;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.serialization.StringDeserializer;

public class SteeredConsumer {
    public static void main(String[] args) throws Exception {
        var properties = new Properties();
        if (System.getenv("INTEROP_PROPERTIES") != null) {
            properties.load(Files.newBufferedReader(Path.of(System.getenv("INTEROP_PROPERTIES"))));
        }
        for (var setting : List.of(args).subList(1, args.length)) {
            properties.put(setting.split("=", 2)[0], setting.split("=", 2)[1]);
        }
        // With the consumer protocol, an automatic commit can overtake the seek.
        properties.put("enable.auto.commit", "false");
        var crashes = "crash".equals(properties.remove("on.poison"));
        var consumer = new KafkaConsumer<>(properties, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of(args[0]), new ConsumerRebalanceListener() {
            public void onPartitionsAssigned(Collection<TopicPartition> partitions) {}

            public void onPartitionsLost(Collection<TopicPartition> partitions) {}

            public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
                commit(consumer);
            }
        });
        while (true) {
            var records = consumer.poll(Duration.ofMillis(100));
            var failed = false;
            for (var partition : records.partitions()) {
                for (var record : records.records(partition)) {
                    if (record.value().equals("poison")) {
                        consumer.seek(partition, record.offset());
                        failed = true;
                        break;
                    }
                    System.out.println(record.partition() + " " + record.offset());
                }
            }
            if (!records.isEmpty()) {
                commit(consumer);
            }
            if (failed && crashes) {
                Runtime.getRuntime().halt(3);
            }
            Thread.sleep(failed ? 100 : 0);
        }
    }

    static void commit(KafkaConsumer<?, ?> consumer) {
        try {
            consumer.commitSync();
        } catch (RebalanceInProgressException error) {
            System.err.println(error);
        }
    }
}
