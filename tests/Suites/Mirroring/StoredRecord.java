import java.util.*;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.*;

/** A record and its position, as acknowledged to a producer or returned to a consumer. */
record StoredRecord(String topic, int partition, long offset, String key, String value) {
    static StoredRecord of(ConsumerRecord<String, String> record) {
        return new StoredRecord(record.topic(), record.partition(), record.offset(), record.key(), record.value());
    }

    static StoredRecord of(ProducerRecord<String, String> record, RecordMetadata position) {
        return new StoredRecord(record.topic(), position.partition(), position.offset(), record.key(), record.value());
    }

    static List<StoredRecord> sorted(Collection<StoredRecord> records) {
        var order = Comparator.comparing(StoredRecord::topic).thenComparing(StoredRecord::partition).thenComparing(StoredRecord::offset);
        return records.stream().sorted(order).toList();
    }
}
