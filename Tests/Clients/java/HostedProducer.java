import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;

/**
 * A producer that stays open between calls, until the program ends. A call names its `producer`, `topic`, `partition` and `value`, and is answered
 * when the record is acknowledged. The first call with a name creates the producer.
 */
final class HostedProducer {
    /** Keeps the records in order. Creating the producer and waiting for its metadata take time, which must not delay other producers. */
    private final ExecutorService sender = Executors.newSingleThreadExecutor(Program::daemon);
    private KafkaProducer<byte[], byte[]> producer;

    void send(Map<String, Object> call) {
        ProducerRecord<byte[], byte[]> record =
            new ProducerRecord<>((String) call.get("topic"), Program.integer(call.get("partition")), null, Program.decoded(call.get("value")));
        sender.execute(() -> {
            try {
                if (producer == null) producer = Producing.producer(call);
                producer.send(record, (metadata, error) ->
                    answer(call, error == null ? Map.of("result", Producing.acknowledged(metadata)) : Program.error(error)));
            } catch (RuntimeException error) {
                answer(call, Program.error(error));
            }
        });
    }

    private static void answer(Map<String, Object> call, Map<String, Object> outcome) {
        Map<String, Object> line = new HashMap<>(outcome);
        line.put("id", call.get("id"));
        Program.tell(line);
    }
}
