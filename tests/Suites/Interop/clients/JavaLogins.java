// Kafka's Java clients log in in each way that logins.py names in a line of the input. Run as a single source file.
import com.fasterxml.jackson.databind.*;
import java.io.*;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.serialization.*;

public final class JavaLogins {
    static final long DEADLINE_MS = 45_000;
    static final ObjectMapper JSON = new ObjectMapper();

    public static void main(String[] arguments) throws Exception {
        var lines = new BufferedReader(new InputStreamReader(System.in));
        for (String line; (line = lines.readLine()) != null; ) {
            JsonNode way = JSON.readTree(line);
            long started = System.nanoTime();
            String result = "passed", detail = "";
            try {
                check(way);
            } catch (Throwable problem) {
                problem.printStackTrace();
                result = "failed";
                detail = problem.toString();
            }
            var report = JSON.createObjectNode().put("check", way.get("check").asText()).put("result", result).put("detail", detail);
            System.out.println(report.put("seconds", (System.nanoTime() - started) / 10_000_000 / 100.0));
        }
    }

    static void check(JsonNode way) throws Exception {
        var place = new TopicPartition(way.get("topic").asText(), way.get("partition").asInt());
        List<String> values = new ArrayList<>(), read = new ArrayList<>();
        way.get("values").forEach(value -> values.add(value.asText()));
        try (var producer = new KafkaProducer<>(settings(way), new StringSerializer(), new StringSerializer())) {
            var sent = values.stream().map(value -> producer.send(new ProducerRecord<>(place.topic(), place.partition(), (String) null, value))).toList();
            for (var one : sent) one.get();
        }
        try (var reader = new KafkaConsumer<>(settings(way), new StringDeserializer(), new StringDeserializer())) {
            reader.assign(List.of(place));
            reader.seekToBeginning(List.of(place));
            for (long end = System.currentTimeMillis() + DEADLINE_MS; read.size() < values.size() && System.currentTimeMillis() < end; )
                reader.poll(Duration.ofMillis(500)).forEach(record -> read.add(record.value()));
        }
        if (!read.equals(values)) throw new AssertionError("read " + read);
        if (way.has("wrong")) {
            var settings = settings(way.get("wrong"));
            boolean hears = !way.get("wrong").has("hears");
            if (!hears) settings.putAll(Map.of("request.timeout.ms", 2000, "default.api.timeout.ms", 2000));
            try (var admin = Admin.create(settings)) {
                admin.describeCluster().nodes().get();
                throw new AssertionError("a wrong secret was taken");
            } catch (ExecutionException refused) {
                if (!(refused.getCause() instanceof AuthenticationException || !hears && refused.getCause() instanceof TimeoutException)) throw refused;
            }
        }
    }

    static Map<String, Object> settings(JsonNode way) {
        return JSON.convertValue(way.get("java"), new com.fasterxml.jackson.core.type.TypeReference<Map<String, Object>>() { });
    }
}
