import java.util.*;
import java.util.stream.*;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.connect.connector.Task;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.source.*;

/** A source without an end: each task counts from 0 and writes its numbers to a partition of its own. Its offset is the next number. */
public final class NumberSource extends SourceConnector {
    private Map<String, String> settings;

    @Override public void start(Map<String, String> settings) { this.settings = settings; }

    @Override public void stop() { }

    @Override public String version() { return "1"; }

    @Override public ConfigDef config() {
        return new ConfigDef()
            .define("topic", ConfigDef.Type.STRING, ConfigDef.Importance.HIGH, "where the numbers go")
            .define("batch", ConfigDef.Type.INT, 10, ConfigDef.Importance.LOW, "numbers in a transaction");
    }

    @Override public Class<? extends Task> taskClass() { return Counter.class; }

    @Override public List<Map<String, String>> taskConfigs(int tasks) {
        return IntStream.range(0, tasks).mapToObj(task -> {
            Map<String, String> ofTask = new HashMap<>(settings);
            ofTask.put("partition", Integer.toString(task));
            return ofTask;
        }).toList();
    }

    @Override public ExactlyOnceSupport exactlyOnceSupport(Map<String, String> settings) { return ExactlyOnceSupport.SUPPORTED; }

    /** Counts, in steps of one transaction each. */
    public static final class Counter extends SourceTask {
        private String topic;
        private int partition, batch;
        private long next;

        @Override public String version() { return "1"; }

        @Override public void start(Map<String, String> settings) {
            topic = settings.get("topic");
            partition = Integer.parseInt(settings.get("partition"));
            batch = Integer.parseInt(settings.getOrDefault("batch", "10"));
            Map<String, Object> offset = context.offsetStorageReader().offset(Map.of("partition", partition));
            next = offset == null ? 0 : (Long) offset.get("next");
        }

        @Override public List<SourceRecord> poll() throws InterruptedException {
            Thread.sleep(20);
            List<SourceRecord> records = new ArrayList<>();
            for (int i = 0; i < batch; i++) {
                String number = Long.toString(next++);
                records.add(new SourceRecord(Map.of("partition", partition), Map.of("next", next), topic, partition, Schema.STRING_SCHEMA, number, Schema.STRING_SCHEMA, number));
            }
            return records;
        }

        @Override public void stop() { }
    }
}
