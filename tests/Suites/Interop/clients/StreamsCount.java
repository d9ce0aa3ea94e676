import java.io.*;
import java.util.*;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.*;
import org.apache.kafka.streams.kstream.*;
import org.apache.kafka.streams.state.Stores;

/** Counts the values of NAME-in into NAME-out until standard input closes. Arguments: NAME, and settings as key=value. */
public final class StreamsCount {
    public static void main(String[] arguments) throws IOException {
        var name = arguments[0];
        var settings = new Properties();
        if (System.getenv("INTEROP_PROPERTIES") != null) {
            try (var file = new FileReader(System.getenv("INTEROP_PROPERTIES"))) {
                settings.load(file);
            }
        }
        settings.put("application.id", name);
        Arrays.stream(arguments).skip(1).map(setting -> setting.split("=", 2)).forEach(pair -> settings.put(pair[0], pair[1]));

        var text = Serdes.String();
        var builder = new StreamsBuilder();
        builder.stream(name + "-in", Consumed.with(text, text))
            .groupBy((key, word) -> word, Grouped.with(text, text))
            .count(Materialized.<String, Long>as(Stores.inMemoryKeyValueStore("counts")).withCachingDisabled())
            .toStream()
            .mapValues((word, count) -> word + "=" + count)
            .to(name + "-out", Produced.with(text, text));
        try (var streams = new KafkaStreams(builder.build(), settings)) {
            streams.start();
            System.in.readAllBytes();
        }
    }
}
