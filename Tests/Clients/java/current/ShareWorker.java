import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;

/**
 * A worker of a share group, as Tests/Clients/harness/workers.py describes it. It renews the lock of a "slow" record once, and releases the whole of a
 * poll that has a "poison" record.
 */
public final class ShareWorker {
    public static void main(String[] arguments) throws InterruptedException {
        ProcessHandle.current().parent().ifPresent(parent -> parent.onExit().thenRun(() -> Runtime.getRuntime().halt(1)));
        Map<String, Object> options = Json.object(arguments[0]);
        Properties settings = Program.settings(options, "group.id", options.get("group"), "share.acknowledgement.mode", "explicit");
        Thread input = new Thread(() -> Program.input().lines().count());
        input.setDaemon(true);
        input.start();
        try (var consumer = new KafkaShareConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of((String) options.get("topic")));
            boolean hasRenewed = false;
            while (input.isAlive()) {
                var records = consumer.poll(Duration.ofMillis(200));
                boolean isPoisoned = false;
                for (ConsumerRecord<String, String> record : records) isPoisoned |= record.value().startsWith("poison");
                // The responses of other nodes arrive meanwhile, and the next poll joins them.
                if (isPoisoned) Thread.sleep(50);
                for (ConsumerRecord<String, String> record : records) {
                    int count = record.deliveryCount().orElseThrow();
                    Program.tell(Map.of("value", record.value(), "count", count, "polled", records.count(), "time", System.currentTimeMillis()));
                    AcknowledgeType type = isPoisoned ? AcknowledgeType.RELEASE : AcknowledgeType.ACCEPT;
                    if (record.value().startsWith("bad")) type = AcknowledgeType.REJECT;
                    if (record.value().startsWith("retry") && count == 1) type = AcknowledgeType.RELEASE;
                    if (record.value().startsWith("slow") && !hasRenewed) {
                        type = AcknowledgeType.RENEW;
                        hasRenewed = true;
                    }
                    consumer.acknowledge(record, type);
                }
            }
            consumer.commitSync();
        }
    }
}
