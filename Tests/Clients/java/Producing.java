import java.io.BufferedReader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.Future;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** Records on their way in. */
final class Producing {
    static KafkaProducer<byte[], byte[]> producer(Map<String, Object> options) {
        Properties settings = Program.settings(options, "linger.ms", 5, "max.request.size", 10_000_000);
        return new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
    }

    private static ProducerRecord<byte[], byte[]> record(Map<String, Object> line, String topic, Integer partition) {
        List<Header> headers = new ArrayList<>();
        for (Object each : Program.list(line.get("headers"))) {
            Map<String, Object> header = Program.map(each);
            headers.add(new RecordHeader((String) header.get("key"), Program.decoded(header.get("value"))));
        }
        byte[] key = Program.decoded(line.get("key")), value = Program.decoded(line.get("value"));
        return new ProducerRecord<>(topic, partition, (Long) line.get("timestamp"), key, value, headers);
    }

    static Map<String, Object> acknowledged(RecordMetadata told) {
        Map<String, Object> answer = new LinkedHashMap<>();
        answer.put("partition", told.partition());
        answer.put("offset", told.offset());
        return answer;
    }

    /** Sends all; for each record where it is, or its error. */
    static List<Object> all(Map<String, Object> options) {
        String topic = (String) options.get("topic");
        Integer partition = options.get("partition") == null ? null : Program.integer(options.get("partition"));
        List<Object> answers = new ArrayList<>();
        try (KafkaProducer<byte[], byte[]> producer = producer(options)) {
            List<Future<RecordMetadata>> sent = new ArrayList<>();
            for (Object line : Program.list(options.get("records"))) sent.add(producer.send(record(Program.map(line), topic, partition)));
            producer.flush();
            for (Future<RecordMetadata> future : sent) {
                try {
                    answers.add(acknowledged(future.get()));
                } catch (Exception e) {
                    answers.add(Program.error(e));
                }
            }
        }
        return answers;
    }

    /** Sends each record as its line comes, number n to partition n % `partitions`, and tells each acknowledgement when it comes; first, that it is ready. */
    static void stream(Map<String, Object> options) throws Exception {
        String topic = (String) options.get("topic");
        int partitions = Program.integer(options.get("partitions"));
        KafkaProducer<byte[], byte[]> producer = producer(options);
        producer.partitionsFor(topic);
        Program.tell(Map.of("ready", true));
        BufferedReader in = Program.input();
        for (String text = in.readLine(); text != null; text = in.readLine()) {
            Map<String, Object> line = Json.object(text);
            Object index = line.get("index");
            producer.send(record(line, topic, Program.integer(index) % partitions), (told, error) -> {
                Map<String, Object> answer = new HashMap<>(error == null ? acknowledged(told) : Program.error(error));
                answer.put("index", index);
                Program.tell(answer);
            });
        }
        producer.close(Duration.ofMinutes(2));
    }
}
