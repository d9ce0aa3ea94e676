import java.io.*;
import java.nio.charset.StandardCharsets;
import java.nio.file.*;
import java.util.*;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.connect.connector.Task;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.sink.*;

/** Appends a line to a file for each record: its partition and its value. */
public final class FileSink extends SinkConnector {
    private Map<String, String> settings;

    @Override public void start(Map<String, String> settings) { this.settings = settings; }

    @Override public void stop() { }

    @Override public String version() { return "1"; }

    @Override public ConfigDef config() { return new ConfigDef().define("file", ConfigDef.Type.STRING, ConfigDef.Importance.HIGH, "where the lines go"); }

    @Override public Class<? extends Task> taskClass() { return Writer.class; }

    @Override public List<Map<String, String>> taskConfigs(int tasks) { return Collections.nCopies(tasks, settings); }

    /** Writes what a task is given. */
    public static final class Writer extends SinkTask {
        private Path file;

        @Override public String version() { return "1"; }

        @Override public void start(Map<String, String> settings) { file = Path.of(settings.get("file")); }

        @Override public void put(Collection<SinkRecord> records) {
            StringBuilder lines = new StringBuilder();
            for (SinkRecord record : records) lines.append(record.kafkaPartition()).append(' ').append(record.value()).append('\n');
            try {
                Files.writeString(file, lines, StandardCharsets.UTF_8, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
            } catch (IOException e) {
                throw new ConnectException(e);
            }
        }

        @Override public void stop() { }
    }
}
