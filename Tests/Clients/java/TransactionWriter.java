import java.io.BufferedReader;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * A transactional producer for Tests/Clients/harness/transactional.py. Its argument is JSON: bootstrap, topic, and id (the transactional id).
 *
 * Each line of standard input is one transaction: {"values": [one for each partition], "commit": true or false}. The program prints {} when the
 * transaction has ended as requested. After the first error it prints {"error": ...} and exits.
 */
public final class TransactionWriter {
    private TransactionWriter() {}

    public static void main(String[] arguments) {
        // If the test is killed, the client would otherwise retry for minutes.
        ProcessHandle.current().parent().ifPresent(parent -> parent.onExit().thenRun(() -> Runtime.getRuntime().halt(1)));
        try {
            run(Json.object(arguments[0]));
        } catch (Exception e) {
            Program.tell(Program.error(e));
            System.exit(1);
        }
    }

    private static void run(Map<String, Object> options) throws Exception {
        try (KafkaProducer<byte[], byte[]> producer = new KafkaProducer<>(
                Program.settings(options, "transactional.id", options.get("id")), new ByteArraySerializer(), new ByteArraySerializer())) {
            producer.initTransactions();
            BufferedReader in = Program.input();
            for (String line = in.readLine(); line != null; line = in.readLine()) {
                Map<String, Object> transaction = Json.object(line);
                List<String> values = Program.list(transaction.get("values"));
                producer.beginTransaction();
                for (int partition = 0; partition < values.size(); partition++) {
                    byte[] value = values.get(partition).getBytes(StandardCharsets.UTF_8);
                    producer.send(new ProducerRecord<>((String) options.get("topic"), partition, null, value));
                }
                // An abort discards unsent records, and the test needs them in the log.
                producer.flush();
                if ((Boolean) transaction.get("commit")) producer.commitTransaction();
                else producer.abortTransaction();
                Program.tell(Map.of());
            }
        }
    }
}
