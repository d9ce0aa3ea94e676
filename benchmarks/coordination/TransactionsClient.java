// Apache Kafka's Java client at transactions, timed; transactions-beside-kafka runs it as a single source file with the jars of KAFKA_HOME.
//   TransactionsClient produces BOOTSTRAP TOPIC SECONDS         producer-perf-test with 1 KiB records, without transactions and with one committed every 100 ms: MB/s of both
//   TransactionsClient commits BOOTSTRAP TOPIC SECONDS          small transactions one after the other, at most 200 a second: milliseconds of each commit and of each whole transaction
//   TransactionsClient reads BOOTSTRAP TOPIC RECORDS            reads the topic again and again, uncommitted and committed in turns: MB/s of each turn
// Prints one JSON object. What comes first warms the client up, and is not counted.
import java.io.*;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;
import java.util.stream.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.*;
import org.apache.kafka.tools.ProducerPerformance;

public final class TransactionsClient {
    static final int RECORD_BYTES = 1024;
    static final int FIRST_RECORDS = 60_000;
    static final int WARM_UP_SECONDS = 3;
    static final int TRANSACTIONS_A_SECOND = 200;
    static final int RECORDS_OF_TRANSACTION = 10;
    static final int PARTITIONS = 3;
    static final int READS = 7;

    public static void main(String[] arguments) throws Exception {
        int much = Integer.parseInt(arguments[3]);
        Map<String, ?> figures = switch (arguments[0]) {
            case "produces" -> produces(arguments[1], arguments[2], much);
            case "commits" -> commits(arguments[1], arguments[2], much);
            default -> reads(arguments[1], arguments[2], much);
        };
        System.out.println(figures.entrySet().stream().map(e -> "\"" + e.getKey() + "\": " + e.getValue()).collect(Collectors.joining(", ", "{", "}")));
    }

    static Map<String, Double> produces(String bootstrap, String topic, int seconds) throws Exception {
        List<String> plain = List.of(), transactions = List.of("--transactional-id", "produces", "--transaction-duration-ms", "100");
        Map<String, Double> speeds = new TreeMap<>();
        double plainSpeed = produce(bootstrap, topic, FIRST_RECORDS, plain), transactionsSpeed = produce(bootstrap, topic, FIRST_RECORDS, transactions);
        speeds.put("plain", produce(bootstrap, topic, (long) (plainSpeed * seconds), plain) * RECORD_BYTES / 1e6);
        speeds.put("transactions", produce(bootstrap, topic, (long) (transactionsSpeed * seconds), transactions) * RECORD_BYTES / 1e6);
        return speeds;
    }

    /** Records a second, as the tool says. */
    static double produce(String bootstrap, String topic, long records, List<String> more) throws Exception {
        var command = Stream.concat(Stream.of("--bootstrap-server", bootstrap, "--topic", topic, "--throughput", "-1", "--record-size", "" + RECORD_BYTES, "--num-records", "" + records), more.stream());
        PrintStream console = System.out;
        var said = new ByteArrayOutputStream();
        System.setOut(new PrintStream(said));
        try {
            ProducerPerformance.main(command.toArray(String[]::new));
        } finally {
            System.setOut(console);
        }
        return Pattern.compile("([\\d.]+) records/sec").matcher(said.toString()).results().reduce((earlier, last) -> last).map(last -> Double.parseDouble(last.group(1))).orElseThrow();
    }

    static Map<String, List<Double>> commits(String bootstrap, String topic, int seconds) {
        Map<String, Object> settings = Map.of("bootstrap.servers", bootstrap, "transactional.id", "commits");
        List<Double> commits = new ArrayList<>(), whole = new ArrayList<>();
        try (var producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer())) {
            producer.initTransactions();
            long due = System.nanoTime(), counted = due + WARM_UP_SECONDS * 1_000_000_000L, end = counted + seconds * 1_000_000_000L;
            while (due < end) {
                while (System.nanoTime() < due) LockSupport.parkNanos(due - System.nanoTime());
                long begun = System.nanoTime();
                producer.beginTransaction();
                for (int r = 0; r < RECORDS_OF_TRANSACTION; r++) producer.send(new ProducerRecord<>(topic, r % PARTITIONS, null, new byte[100]));
                long written = System.nanoTime();
                producer.commitTransaction();
                long committed = System.nanoTime();
                if (begun >= counted) {
                    commits.add((committed - written) / 1e6);
                    whole.add((committed - begun) / 1e6);
                }
                due = Math.max(due + 1_000_000_000L / TRANSACTIONS_A_SECOND, committed);
            }
        }
        return Map.of("commits", commits, "transactions", whole);
    }

    static Map<String, List<Double>> reads(String bootstrap, String topic, int records) {
        Map<String, List<Double>> speeds = new TreeMap<>();
        for (int turn = -2; turn < READS; turn++)
            for (String isolation : turn % 2 == 0 ? List.of("read_committed", "read_uncommitted") : List.of("read_uncommitted", "read_committed")) {
                double speed = read(bootstrap, topic, records, isolation);
                if (turn >= 0) speeds.computeIfAbsent(isolation, i -> new ArrayList<>()).add(speed);
            }
        return speeds;
    }

    /** Megabytes of values a second, from the first records on. */
    static double read(String bootstrap, String topic, int records, String isolation) {
        Map<String, Object> settings = Map.of("bootstrap.servers", bootstrap, "isolation.level", isolation, "max.poll.records", 10_000);
        try (var consumer = new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            var partitions = consumer.partitionsFor(topic).stream().map(p -> new TopicPartition(topic, p.partition())).toList();
            consumer.assign(partitions);
            consumer.seekToBeginning(partitions);
            long bytes = 0, seen = 0, start = 0, deadline = System.nanoTime() + 60_000_000_000L;
            while (seen < records) {
                for (var record : consumer.poll(Duration.ofSeconds(1))) {
                    bytes += record.value().length;
                    seen++;
                }
                if (start == 0 && seen > 0) {
                    start = System.nanoTime();
                    bytes = 0;
                }
                if (System.nanoTime() > deadline) throw new IllegalStateException(isolation + " read " + seen + " of " + records + " records");
            }
            return bytes * 1e3 / (System.nanoTime() - start);
        }
    }
}
