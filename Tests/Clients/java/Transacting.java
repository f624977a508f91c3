import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** Drives transactional producers step by step. A producer lives across calls, from its "init" step to its "close" step. */
final class Transacting {
    private static final Map<String, KafkaProducer<byte[], byte[]>> PRODUCERS = new ConcurrentHashMap<>();

    private Transacting() {}

    /** Runs `steps` on the producer of the transactional id `transaction`. "send VALUE" does not wait for the response; "write VALUE" does. */
    static Object run(Map<String, Object> with) throws Exception {
        String id = (String) with.get("transaction");
        for (String step : Program.<String>list(with.get("steps"))) {
            String[] words = step.split(" ", 2);
            KafkaProducer<byte[], byte[]> producer = PRODUCERS.computeIfAbsent(id, name ->
                new KafkaProducer<>(Program.settings(with, "transactional.id", name), new ByteArraySerializer(), new ByteArraySerializer()));
            switch (words[0]) {
                case "init": producer.initTransactions(); break;
                case "begin": producer.beginTransaction(); break;
                case "send": producer.send(record(with, words[1])); break;
                case "write": producer.send(record(with, words[1])).get(); break;
                case "commit": SenderRace.avoid(); producer.commitTransaction(); break;
                case "abort": SenderRace.avoid(); producer.abortTransaction(); break;
                case "close": PRODUCERS.remove(id).close(Duration.ZERO); break;
                default: throw new IllegalArgumentException(step);
            }
        }
        return null;
    }

    private static ProducerRecord<byte[], byte[]> record(Map<String, Object> with, String value) {
        return new ProducerRecord<>((String) with.get("topic"), 0, null, value.getBytes(StandardCharsets.UTF_8));
    }
}
