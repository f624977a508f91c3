import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.OffsetAndTimestamp;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/** What Tests/Clients/adapters/java.py asks for. */
final class Calls {
    private Calls() {}

    static Object call(String name, Map<String, Object> with) throws Exception {
        switch (name) {
            case "produce": return Producing.all(with);
            case "transact": return Transacting.run(with);
            case "workload": return WorkloadClient.run(with);
            case "consume":
            case "replay":
            case "watermarks":
            case "offset-for-time":
            case "commit":
            case "read-replica":
                try (KafkaConsumer<byte[], byte[]> consumer = consumer(with)) {
                    return consuming(name, with, consumer);
                }
            default:
                try (Admin admin = Admin.create(Program.settings(with, "request.timeout.ms", 10_000, "default.api.timeout.ms", 90_000))) {
                    return AdminCalls.call(name, with, admin);
                }
        }
    }

    private static KafkaConsumer<byte[], byte[]> consumer(Map<String, Object> with) {
        return new KafkaConsumer<>(
            Program.settings(with, "group.id", with.get("group"), "enable.auto.commit", false, "auto.offset.reset", "none",
                "fetch.max.wait.ms", 100, "max.partition.fetch.bytes", 4 << 20),
            new ByteArrayDeserializer(), new ByteArrayDeserializer());
    }

    private static Object consuming(String name, Map<String, Object> with, KafkaConsumer<byte[], byte[]> consumer) {
        if (name.equals("commit")) {
            Map<TopicPartition, OffsetAndMetadata> offsets = offsets(with);
            consumer.assign(offsets.keySet());
            consumer.commitSync(offsets);
            return null;
        }
        TopicPartition at = partition(with);
        List<TopicPartition> alone = List.of(at);
        switch (name) {
            case "watermarks":
                return List.of(consumer.beginningOffsets(alone).get(at), consumer.endOffsets(alone).get(at));
            case "offset-for-time":
                OffsetAndTimestamp found = consumer.offsetsForTimes(Map.of(at, (Long) with.get("timestamp"))).get(at);
                return found == null ? null : found.offset();
            case "read-replica":
                consumer.assign(alone);
                consumer.seekToBeginning(alone);
                read(consumer, Program.integer(with.get("count")), (Long) with.get("timeout_ms"));
                return readReplica(consumer);
            case "replay":
                consumer.assign(alone);
                consumer.seekToBeginning(alone);
                return replay(consumer, at, (Long) with.get("timeout_ms"));
            default:
                consumer.assign(alone);
                consumer.seek(at, (Long) with.get("offset"));
                return read(consumer, Program.integer(with.get("count")), (Long) with.get("timeout_ms"));
        }
    }

    /** The node that records come from when it is not the leader; -1: it is. */
    private static Object readReplica(KafkaConsumer<byte[], byte[]> consumer) {
        return consumer.metrics().entrySet().stream()
            .filter(entry -> entry.getKey().name().equals("preferred-read-replica"))
            .map(entry -> entry.getValue().metricValue()).findFirst().orElse(-1);
    }

    private static List<Object> read(KafkaConsumer<byte[], byte[]> consumer, int count, long timeout) {
        List<Object> records = new ArrayList<>();
        long end = System.currentTimeMillis() + timeout;
        while (records.size() < count) {
            if (System.currentTimeMillis() > end) throw new IllegalStateException("timed out after " + records.size() + " of " + count + " records");
            for (ConsumerRecord<byte[], byte[]> record : consumer.poll(Duration.ofMillis(200))) {
                if (records.size() < count) records.add(told(record));
            }
        }
        return records;
    }

    /** All records that are left up to the partition's end: there is one right before it, however many are missing elsewhere. */
    private static List<Object> replay(KafkaConsumer<byte[], byte[]> consumer, TopicPartition at, long timeout) {
        List<Object> records = new ArrayList<>();
        long until = System.currentTimeMillis() + timeout, end = consumer.endOffsets(List.of(at)).get(at);
        while (consumer.position(at) < end) {
            if (System.currentTimeMillis() > until) throw new IllegalStateException("timed out after " + records.size() + " records");
            for (ConsumerRecord<byte[], byte[]> record : consumer.poll(Duration.ofMillis(200))) records.add(told(record));
        }
        return records;
    }

    private static Map<String, Object> told(ConsumerRecord<byte[], byte[]> record) {
        List<Object> headers = new ArrayList<>();
        for (Header header : record.headers()) {
            Map<String, Object> one = new HashMap<>();
            one.put("key", header.key());
            one.put("value", Program.encoded(header.value()));
            headers.add(one);
        }
        Map<String, Object> told = new LinkedHashMap<>();
        told.put("key", Program.encoded(record.key()));
        told.put("value", Program.encoded(record.value()));
        told.put("headers", headers);
        told.put("timestamp", record.timestamp());
        told.put("timestamp_type", record.timestampType());
        told.put("partition", record.partition());
        told.put("offset", record.offset());
        return told;
    }

    static TopicPartition partition(Map<String, Object> with) {
        return new TopicPartition((String) with.get("topic"), Program.integer(with.get("partition")));
    }

    /** Those of `partitions` of the topic; all that are asked for if there is none. */
    static List<TopicPartition> partitions(Map<String, Object> with) {
        List<TopicPartition> found = new ArrayList<>();
        for (int number : Program.integers(with.get("partitions"))) found.add(new TopicPartition((String) with.get("topic"), number));
        return found;
    }

    static Map<TopicPartition, OffsetAndMetadata> offsets(Map<String, Object> with) {
        Map<TopicPartition, OffsetAndMetadata> found = new HashMap<>();
        Program.map(with.get("offsets")).forEach((number, offset) ->
            found.put(
                new TopicPartition((String) with.get("topic"), Integer.parseInt(number)),
                new OffsetAndMetadata((Long) offset, Optional.empty(), (String) with.getOrDefault("metadata", ""))));
        return found;
    }

    /** By partition number, in order. */
    static <T> Map<Object, Object> numbered(Map<TopicPartition, T> found, java.util.function.Function<T, Object> told) {
        Map<Object, Object> made = new TreeMap<>();
        found.forEach((at, value) -> made.put(at.partition(), value == null ? null : told.apply(value)));
        return made;
    }

    static <T> T first(Collection<T> found) {
        return found.iterator().next();
    }
}
