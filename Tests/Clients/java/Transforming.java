import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** Reads, changes, writes and commits in transactions, as Tests/Clients/transformers/base.py describes it. */
final class Transforming {
    private final Map<String, Object> options;
    private volatile boolean isLeaving;

    private Transforming(Map<String, Object> options) {
        this.options = options;
    }

    static void run(Map<String, Object> options) throws Exception {
        Transforming transforming = new Transforming(options);
        Thread listener = new Thread(() -> {
            Program.input().lines().forEach(line -> {});
            transforming.isLeaving = true;
        });
        listener.setDaemon(true);
        listener.start();
        tell("ready", Map.of());
        while (!transforming.isLeaving) {
            try {
                transforming.work();
            } catch (KafkaException e) {
                tell("again", Program.error(e));
                Thread.sleep(100);
            } catch (IllegalStateException e) {
                if (!PositionRace.caused(e)) throw e;
                tell("again", Program.error(e));
            }
        }
        tell("left", Map.of());
    }

    private static void tell(String event, Map<String, Object> facts) {
        Map<String, Object> line = new HashMap<>(facts);
        line.put("e", event);
        line.put("t", System.currentTimeMillis() / 1000.0);
        if (line.containsKey("error")) line.put("what", line.remove("error"));
        Program.tell(line);
    }

    /** Until an error ends the producer, or nobody wants more. */
    private void work() {
        try (KafkaProducer<byte[], byte[]> producer = new KafkaProducer<>(
                Program.settings(options, "transactional.id", options.get("id")), new ByteArraySerializer(), new ByteArraySerializer());
            KafkaConsumer<byte[], byte[]> consumer = new KafkaConsumer<>(
                Program.settings(options, "group.id", options.get("group"), "enable.auto.commit", false, "auto.offset.reset", "earliest",
                    "isolation.level", "read_committed", "max.poll.records", 50, "fetch.max.wait.ms", 100, "group.protocol", options.get("protocol")),
                new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            producer.initTransactions();
            consumer.subscribe(List.of((String) options.get("source")));
            while (!isLeaving) transform(consumer, producer);
        }
    }

    private void transform(KafkaConsumer<byte[], byte[]> consumer, KafkaProducer<byte[], byte[]> producer) {
        List<byte[]> values = new ArrayList<>();
        Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
        for (ConsumerRecord<byte[], byte[]> record : consumer.poll(Duration.ofMillis(100))) {
            byte[] value = new byte[record.value().length + 1];
            value[0] = '>';
            System.arraycopy(record.value(), 0, value, 1, record.value().length);
            values.add(value);
            offsets.put(new TopicPartition(record.topic(), record.partition()), new OffsetAndMetadata(record.offset() + 1));
        }
        if (values.isEmpty()) return;
        producer.beginTransaction();
        for (byte[] value : values) producer.send(new ProducerRecord<>((String) options.get("sink"), value));
        producer.sendOffsetsToTransaction(offsets, consumer.groupMetadata());
        producer.commitTransaction();
        tell("done", Map.of("count", values.size()));
    }
}
