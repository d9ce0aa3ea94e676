import java.io.*;
import java.time.Duration;
import java.util.*;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.*;
import org.apache.kafka.streams.kstream.*;
import org.apache.kafka.streams.state.*;

/** The workloads in Kafka Streams, with the commands "start" and "stop" of Program.cs. Arguments: BOOTSTRAP STATE_DIRECTORY. */
public final class KafkaStreamsWorker {
    public static void main(String[] arguments) throws IOException {
        var commands = new BufferedReader(new InputStreamReader(System.in));
        for (String line; (line = commands.readLine()) != null; ) {
            var words = line.split(" ");
            var isExactlyOnce = words[4].equals("exactly-once");
            var settings = new Properties();
            settings.put("bootstrap.servers", arguments[0]);
            settings.put("state.dir", arguments[1]);
            settings.put("application.id", words[1]);
            settings.put("processing.guarantee", isExactlyOnce ? "exactly_once_v2" : "at_least_once");
            settings.put("commit.interval.ms", isExactlyOnce ? 100 : 1000);
            settings.put("statestore.cache.max.bytes", 16 << 20);
            settings.put("batch.size", 65536);
            settings.put("processing.exception.handler.global.enabled", true); // avoids a warning at every start
            settings.put("default.key.serde", Serdes.StringSerde.class);
            settings.put("default.value.serde", Serdes.StringSerde.class);
            try (var streams = new KafkaStreams(build(words[2], words[3], words[1] + "-out"), settings)) {
                streams.start();
                System.out.println("done 0");
                commands.readLine();
            }
            System.out.println("done 0");
        }
    }

    private static Topology build(String workload, String inputTopic, String outputTopic) {
        var builder = new StreamsBuilder();
        var size = Duration.ofSeconds(10);
        var rows = Stores.inMemoryKeyValueStore("state");
        var windows = Stores.inMemoryWindowStore("state", size, size, false);
        KStream<String, String> input = builder.stream(inputTopic);
        KStream<String, String> output = switch (workload) {
            case "map-filter" -> input.mapValues(value -> value.toUpperCase(Locale.ROOT))
                .filter((key, value) -> value.charAt(value.length() - 1) < '5');
            case "count" -> input.groupByKey().count(Materialized.as(rows)).toStream().mapValues(count -> count.toString());
            case "windowed-sum" -> input.groupByKey().windowedBy(TimeWindows.ofSizeWithNoGrace(size))
                .aggregate(() -> 0L, (key, value, sum) -> sum + value.length(),
                    Materialized.<String, Long>as(windows).withValueSerde(Serdes.Long()))
                .toStream().map((key, sum) -> KeyValue.pair(key.key() + "@" + key.window().start(), sum.toString()));
            case "table-join" -> input.join(builder.table("table", Materialized.<String, String>as(rows)), (value, row) -> value + row);
            default -> throw new IllegalArgumentException("Unknown workload: " + workload);
        };
        output.to(outputTopic);
        return builder.build();
    }
}
