import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** A consumer and a transactional producer that last from call to call. Tests/Clients/workload/clients.py describes the steps. */
final class WorkloadClient {
    private static final Map<Object, WorkloadClient> CLIENTS = new ConcurrentHashMap<>();

    private KafkaConsumer<String, String> consumer;
    private KafkaProducer<String, String> producer;

    static Object run(Map<String, Object> with) {
        WorkloadClient client = CLIENTS.computeIfAbsent(with.get("client"), name -> new WorkloadClient());
        try {
            synchronized (client) {
                return client.step((String) with.get("step"), with);
            }
        } catch (KafkaException e) {
            // A producer in an error state names the error only as the cause.
            if (e instanceof TimeoutException || e.getCause() == null) throw e;
            throw new KafkaException(e.getMessage() + ": " + e.getCause());
        }
    }

    private Object step(String step, Map<String, Object> with) {
        String topic = (String) with.get("topic");
        switch (step) {
            case "subscribe":
                openConsumer(with);
                consumer.subscribe(List.of(topic));
                break;
            case "assign":
                openConsumer(with);
                consumer.assign(Calls.partitions(with));
                for (TopicPartition at : consumer.assignment()) consumer.seek(at, 0);
                break;
            case "poll": return poll();
            case "rewind": rewind(new HashSet<>(Calls.partitions(with))); break;
            case "replace-producer":
                if (producer != null) producer.close(Duration.ZERO);
                producer = new KafkaProducer<>(Program.settings(with), new StringSerializer(), new StringSerializer());
                break;
            case "init": producer.initTransactions(); break;
            case "begin": begin(Program.list(with.get("records"))); break;
            case "flush": producer.flush(); break;
            case "send-offsets":
                Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
                Program.<Long>map(with.get("offsets"))
                    .forEach((partition, offset) -> offsets.put(new TopicPartition(topic, Integer.parseInt(partition)), new OffsetAndMetadata(offset)));
                producer.sendOffsetsToTransaction(offsets, consumer.groupMetadata());
                break;
            case "commit": producer.commitTransaction(); break;
            case "abort": SenderRace.avoid(); producer.abortTransaction(); break;
            case "close":
                if (producer != null) producer.close(Duration.ZERO);
                if (consumer != null) consumer.close();
                CLIENTS.remove(with.get("client"));
                break;
            default: throw new IllegalArgumentException(step);
        }
        return null;
    }

    private void openConsumer(Map<String, Object> with) {
        consumer = new KafkaConsumer<>(Program.settings(with), new StringDeserializer(), new StringDeserializer());
    }

    private List<Object> poll() {
        List<Object> records = new ArrayList<>();
        for (ConsumerRecord<String, String> record : consumer.poll(Duration.ofMillis(100))) {
            records.add(Arrays.asList(record.topic(), record.partition(), record.key(), record.value(), record.offset()));
        }
        return records;
    }

    private void rewind(Set<TopicPartition> partitions) {
        partitions.retainAll(consumer.assignment());
        Map<TopicPartition, OffsetAndMetadata> committed = consumer.committed(partitions);
        for (TopicPartition at : partitions) consumer.seek(at, committed.get(at) == null ? 0 : committed.get(at).offset());
    }

    /** Each record is a list: topic, partition, key, value. */
    private void begin(List<List<Object>> records) {
        producer.beginTransaction();
        for (List<Object> record : records) {
            producer.send(new ProducerRecord<>((String) record.get(0), Program.integer(record.get(1)), (String) record.get(2), (String) record.get(3)));
        }
    }
}
