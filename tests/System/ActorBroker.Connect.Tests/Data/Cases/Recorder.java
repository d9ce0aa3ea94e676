// Fills in "expect" for files of cases by running Apache Kafka's own transforms and converters:
//   java -Duser.timezone=UTC -Duser.language=en -Duser.country=US -cp "$KAFKA_HOME/libs/*" Recorder.java *.json
import com.fasterxml.jackson.databind.*;
import com.fasterxml.jackson.databind.node.*;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.nio.file.*;
import java.util.*;
import java.util.concurrent.Callable;
import org.apache.kafka.common.Configurable;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.connect.connector.ConnectRecord;
import org.apache.kafka.connect.data.*;
import org.apache.kafka.connect.header.*;
import org.apache.kafka.connect.sink.SinkRecord;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.storage.*;
import org.apache.kafka.connect.transforms.Transformation;
import org.apache.kafka.connect.transforms.predicates.Predicate;

@SuppressWarnings({"unchecked", "rawtypes"})
public class Recorder {
    static final ObjectMapper JSON = new ObjectMapper();
    static final long DAY_MS = 86_400_000;
    static final Map<Class<?>, String> TAGS = Map.ofEntries(
        Map.entry(Byte.class, "int8"), Map.entry(Short.class, "int16"), Map.entry(Integer.class, "int32"), Map.entry(Long.class, "int64"),
        Map.entry(Float.class, "float32"), Map.entry(Double.class, "float64"), Map.entry(Boolean.class, "boolean"),
        Map.entry(String.class, "string"), Map.entry(byte[].class, "bytes"), Map.entry(BigDecimal.class, "decimal"),
        Map.entry(java.util.Date.class, "instant"));

    public static void main(String[] files) throws Exception {
        for (var file : files) {
            var lines = new StringJoiner(",\n", "[\n", "\n]\n");
            for (var test : JSON.readTree(Path.of(file).toFile())) {
                lines.add(JSON.writeValueAsString(((ObjectNode) test).putPOJO("expect", run(test))));
            }
            Files.writeString(Path.of(file), lines.toString());
        }
    }

    static Object run(JsonNode test) {
        var when = "configure";
        try {
            Map<String, String> config = JSON.convertValue(test.get("config"), Map.class);
            var apply = test.has("converter") ? converter(test, config) : chain(test.get("input"), config);
            when = "apply";
            return apply.call();
        } catch (Exception error) {
            return object("error", object("when", when, "class", error.getClass().getSimpleName()));
        }
    }

    static Callable<Object> converter(JsonNode test, Map<String, String> config) throws Exception {
        var converter = (HeaderConverter) Class.forName(test.get("converter").asText()).getConstructor().newInstance();
        config.put("converter.type", test.get("role").asText());
        converter.configure(config);
        return () -> {
            if (test.has("datum")) {
                var data = readDatum(test.get("datum"));
                return object("bytes", writeBytes(converter.fromConnectHeader("t", "h", data.schema(), data.value())));
            }
            var data = converter.toConnectHeader("t", "h", readBytes(test.get("bytes")));
            return object("datum", writeDatum(data.schema(), data.value()));
        };
    }

    static Callable<Object> chain(JsonNode input, Map<String, String> config) throws Exception {
        var stages = new ArrayList<java.util.function.UnaryOperator<ConnectRecord>>();
        for (var alias : config.get("transforms").split(",")) {
            var prefix = "transforms." + alias + ".";
            var transform = (Transformation) create(config, prefix);
            var name = config.get(prefix + "predicate");
            var predicate = name == null ? null : (Predicate) create(config, "predicates." + name + ".");
            var negate = Boolean.parseBoolean(config.get(prefix + "negate"));
            stages.add(record -> predicate == null || predicate.test(record) != negate ? transform.apply(record) : record);
        }
        return () -> {
            var record = readRecord(input);
            for (var stage : stages) {
                record = record == null ? null : stage.apply(record);
            }
            return record == null ? object("dropped", true) : object("record", writeRecord(record));
        };
    }

    static Configurable create(Map<String, String> config, String prefix) throws Exception {
        var plugin = (Configurable) Class.forName(config.get(prefix + "type")).getConstructor().newInstance();
        var own = new HashMap<String, String>();
        config.keySet().stream().filter(key -> key.startsWith(prefix))
            .forEach(key -> own.put(key.substring(prefix.length()), config.get(key)));
        if (plugin instanceof Transformation transform
            && transform.config().validate(own).stream().anyMatch(setting -> !setting.errorMessages().isEmpty())) {
            throw new IllegalArgumentException("A worker's validation rejects these settings.");
        }
        plugin.configure(own);
        return plugin;
    }

    static ConnectRecord readRecord(JsonNode json) {
        var headers = new ConnectHeaders();
        json.path("headers").forEach(header -> headers.add(header.get("name").asText(), readDatum(header)));
        var topic = json.path("topic").textValue();
        var partition = JSON.convertValue(json.get("partition"), Integer.class);
        var time = JSON.convertValue(json.get("timestamp"), Long.class);
        var key = readDatum(json.path("key"));
        var value = readDatum(json.path("value"));
        return json.has("offset")
            ? new SinkRecord(topic, partition, key.schema(), key.value(), value.schema(), value.value(), json.get("offset").asLong(),
                time, TimestampType.CREATE_TIME, headers)
            : new SourceRecord(null, null, topic, partition, key.schema(), key.value(), value.schema(), value.value(), time, headers);
    }

    static Object writeRecord(ConnectRecord<?> record) {
        var headers = new ArrayList<Object>();
        record.headers().forEach(h ->
            headers.add(object("name", h.key(), "schema", writeSchema(h.schema(), null), "value", write(h.schema(), h.value()))));
        return object("topic", record.topic(), "partition", record.kafkaPartition(), "timestamp", record.timestamp(),
            "offset", record instanceof SinkRecord sink ? sink.kafkaOffset() : null, "key", writeDatum(record.keySchema(), record.key()),
            "value", writeDatum(record.valueSchema(), record.value()), "headers", headers);
    }

    static byte[] readBytes(JsonNode json) {
        return json.has("hex") ? HexFormat.of().parseHex(json.get("hex").asText())
            : json.has("text") ? json.get("text").asText().getBytes(StandardCharsets.UTF_8) : null;
    }

    static Object writeBytes(byte[] bytes) {
        var text = bytes == null ? null : new String(bytes, StandardCharsets.UTF_8);
        return text == null ? null : text.contains("\uFFFD") ? object("hex", HexFormat.of().formatHex(bytes)) : object("text", text);
    }

    static SchemaAndValue readDatum(JsonNode json) {
        var schema = readSchema(json.path("schema"));
        return new SchemaAndValue(schema, read(schema, json.path("value")));
    }

    static Object writeDatum(Schema schema, Object value) {
        return object("schema", writeSchema(schema, null), "value", write(schema, value));
    }

    static Schema readSchema(JsonNode json) {
        if (!json.isObject()) {
            return null;
        }
        var builder = switch (json.get("type").asText()) {
            case "array" -> SchemaBuilder.array(readSchema(json.get("items")));
            case "map" -> SchemaBuilder.map(readSchema(json.get("keys")), readSchema(json.get("values")));
            default -> SchemaBuilder.type(Schema.Type.valueOf(json.get("type").asText().toUpperCase(Locale.ROOT)));
        };
        builder.name(json.path("name").textValue()).doc(json.path("doc").textValue()).version((Integer) json.path("version").numberValue());
        json.path("fields").forEach(field -> builder.field(field.get("field").asText(), readSchema(field)));
        json.path("parameters").forEachEntry((name, value) -> builder.parameter(name, value.asText()));
        if (json.has("optional")) {
            builder.optional();
        }
        return (json.has("default") ? builder.defaultValue(read(builder, json.get("default"))) : builder).build();
    }

    static Object writeSchema(Schema schema, String field) {
        if (schema == null) {
            return null;
        }
        var json = object("field", field, "type", schema.type().getName(), "optional", schema.isOptional() ? true : null,
            "name", schema.name(), "version", schema.version(), "doc", schema.doc(), "parameters", schema.parameters(),
            "default", write(schema, schema.defaultValue()));
        json.putAll(switch (schema.type()) {
            case ARRAY -> object("items", writeSchema(schema.valueSchema(), null));
            case MAP -> object("keys", writeSchema(schema.keySchema(), null), "values", writeSchema(schema.valueSchema(), null));
            case STRUCT -> object("fields", schema.fields().stream().map(child -> writeSchema(child.schema(), child.name())).toList());
            default -> object();
        });
        return json;
    }

    static String tagOf(Schema schema) {
        return switch (String.valueOf(schema.name())) {
            case Decimal.LOGICAL_NAME -> "decimal";
            case org.apache.kafka.connect.data.Date.LOGICAL_NAME -> "days";
            case Time.LOGICAL_NAME, Timestamp.LOGICAL_NAME -> "instant";
            default -> schema.type().getName();
        };
    }

    static Object read(Schema schema, JsonNode json) {
        if (json.isNull() || json.isMissingNode()) {
            return null;
        }
        if (json.isObject() && json.size() == 1 && json.fieldNames().next().startsWith("$")) {
            return read(json.fieldNames().next().substring(1), null, json.elements().next());
        }
        return read(schema != null ? tagOf(schema) : json.isIntegralNumber() ? "int64" : json.getNodeType().name(), schema, json);
    }

    static Object read(String tag, Schema schema, JsonNode json) {
        return switch (tag) {
            case "days" -> new java.util.Date(json.asLong() * DAY_MS);
            case "NUMBER", "STRING", "BOOLEAN" -> JSON.convertValue(json, Object.class);
            case "array", "ARRAY" -> json.valueStream().map(item -> read(schema == null ? null : schema.valueSchema(), item)).toList();
            case "map", "OBJECT" -> {
                var map = new LinkedHashMap<Object, Object>();
                var values = schema == null ? null : schema.valueSchema();
                json.forEachEntry((key, value) -> map.put(key, read(values, value)));
                if (json.isArray()) {
                    json.forEach(pair -> map.put(read(schema == null ? null : schema.keySchema(), pair.get(0)), read(values, pair.get(1))));
                }
                yield map;
            }
            case "struct" -> {
                var struct = new Struct(schema);
                schema.fields().stream().filter(field -> json.hasNonNull(field.name()))
                    .forEach(field -> struct.put(field, read(field.schema(), json.get(field.name()))));
                yield struct;
            }
            default -> JSON.convertValue(json, TAGS.keySet().stream().filter(type -> TAGS.get(type).equals(tag)).findAny().orElseThrow());
        };
    }

    static Object write(Schema schema, Object value) {
        var members = new LinkedHashMap<Object, Object>();
        if (value == null) {
            return null;
        } else if (value instanceof Struct struct) {
            struct.schema().fields().forEach(field ->
                members.put(field.name(), write(field.schema(), struct.getWithoutDefault(field.name()))));
            return members;
        } else if (value instanceof List<?> list) {
            return list.stream().map(item -> write(schema == null ? null : schema.valueSchema(), item)).toList();
        } else if (value instanceof Map<?, ?> map) {
            var keys = schema == null ? null : schema.keySchema();
            map.forEach((key, item) -> members.put(write(keys, key), write(schema == null ? null : schema.valueSchema(), item)));
            var pairs = members.entrySet().stream().map(entry -> Arrays.asList(entry.getKey(), entry.getValue())).toList();
            return map.keySet().stream().allMatch(String.class::isInstance) ? members : schema == null ? object("$map", pairs) : pairs;
        } else if (value instanceof java.util.Date date && schema != null && tagOf(schema).equals("days") && date.getTime() % DAY_MS == 0) {
            return date.getTime() / DAY_MS;
        }
        var tag = TAGS.get(value.getClass());
        var isImplied = schema != null ? tag.equals(tagOf(schema))
            : value instanceof Double number ? Double.isFinite(number) : Set.of("int64", "string", "boolean").contains(tag);
        var plain = value instanceof BigDecimal ? value.toString() : value;
        return isImplied ? plain : object("$" + tag, plain);
    }

    /** Builds an object from names and values, leaving out the nulls. */
    static Map<Object, Object> object(Object... members) {
        var json = new LinkedHashMap<Object, Object>();
        for (var i = 0; i < members.length; i += 2) {
            json.put(members[i], members[i + 1]);
        }
        json.values().removeIf(Objects::isNull);
        return json;
    }
}
