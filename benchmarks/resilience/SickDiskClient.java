// Apache Kafka's Java clients with default settings, for benchmarks/resilience/sick-disk:  SickDiskClient BOOTSTRAP TOPIC GROUP...
// One producer sends a record to each partition every 20 ms. Each group has one consumer, which commits every 100 ms.
// Prints "ready" once every group has committed. When its input ends, it prints one line for each event, with the times of
// System.nanoTime: "produce PARTITION SENT ACKNOWLEDGED", "consume GROUP/PARTITION AT AT", "commit GROUP STARTED ENDED", and
// "error EXCEPTION AT AT".
import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.serialization.*;

public final class SickDiskClient {
    static final int RECORD_BYTES = 200;
    static final int SEND_INTERVAL_MS = 20;
    static final long COMMIT_INTERVAL_NS = 100_000_000;

    record Event(String kind, Object subject, long start, long end) {}

    static final Queue<Event> events = new ConcurrentLinkedQueue<>();

    public static void main(String[] arguments) throws Exception {
        String bootstrap = arguments[0], topic = arguments[1];
        List<String> groups = List.of(arguments).subList(2, arguments.length);
        var producer = new KafkaProducer<>(Map.of("bootstrap.servers", bootstrap), new ByteArraySerializer(), new ByteArraySerializer());
        int partitions = producer.partitionsFor(topic).size();
        var sender = Executors.newSingleThreadScheduledExecutor();
        sender.scheduleAtFixedRate(() -> send(producer, topic, partitions), 0, SEND_INTERVAL_MS, TimeUnit.MILLISECONDS);

        var ready = new CountDownLatch(groups.size());
        groups.forEach(group -> new Thread(() -> consume(bootstrap, topic, group, ready)).start());
        ready.await();
        System.out.println("ready");

        System.in.readAllBytes();
        var text = new StringBuilder();
        events.forEach(event -> text.append(event.kind + " " + event.subject + " " + event.start + " " + event.end + "\n"));
        System.out.print(text);
        System.out.flush();
        Runtime.getRuntime().halt(0);
    }

    static void send(Producer<byte[], byte[]> producer, String topic, int partitions) {
        for (int i = 0; i < partitions; i++) {
            int partition = i;
            long start = System.nanoTime();
            producer.send(new ProducerRecord<>(topic, partition, null, new byte[RECORD_BYTES]), (metadata, error) -> {
                if (error == null) {
                    note("produce", partition, start);
                } else {
                    noteError(error);
                }
            });
        }
    }

    static void consume(String bootstrap, String topic, String group, CountDownLatch ready) {
        Map<String, Object> settings = Map.of("bootstrap.servers", bootstrap, "group.id", group);
        try (var consumer = new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            consumer.subscribe(List.of(topic));
            boolean hasCommitted = false;
            for (long committedAt = 0; ; ) {
                try {
                    var records = consumer.poll(Duration.ofMillis(100));
                    long now = System.nanoTime();
                    records.partitions().forEach(partition -> note("consume", group + "/" + partition.partition(), now));

                    // Without an assignment, a commit would succeed without a request.
                    if (now - committedAt >= COMMIT_INTERVAL_NS && !consumer.assignment().isEmpty()) {
                        consumer.commitSync();
                        note("commit", group, now);
                        committedAt = now;
                        if (!hasCommitted && !records.isEmpty()) {
                            hasCommitted = true;
                            ready.countDown();
                        }
                    }
                } catch (KafkaException error) {
                    noteError(error);
                }
            }
        }
    }

    static void note(String kind, Object subject, long start) {
        events.add(new Event(kind, subject, start, System.nanoTime()));
    }

    static void noteError(Exception error) {
        note("error", error.getClass().getSimpleName(), System.nanoTime());
    }
}
