import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Clients with default settings and no retries of their own: BOOTSTRAP IDLE_GROUPS. Each prints its name after a step that made progress, and
 * "NAME: ERROR" after one that failed.
 */
public class RoutineApplication {
    static String bootstrap;

    public static void main(String[] arguments) {
        bootstrap = arguments[0];
        var record = new ProducerRecord<String, String>("orders", "order");
        var producer = new KafkaProducer<String, String>(settings(Map.of()));
        repeat("producer", () -> producer.send(record).get().hasOffset());

        var transactional = new KafkaProducer<String, String>(settings(Map.of("transactional.id", "java")));
        transactional.initTransactions();
        repeat("transactions", () -> {
            transactional.beginTransaction();
            transactional.send(record);
            transactional.commitTransaction();
            return true;
        });

        for (String protocol : List.of("classic", "consumer")) {
            var consumer = new KafkaConsumer<String, String>(settings(Map.of("group.id", "java-" + protocol, "group.protocol", protocol)));
            consumer.subscribe(List.of("orders"));
            repeat(protocol, () -> {
                if (consumer.poll(Duration.ofSeconds(1)).isEmpty()) return false;
                consumer.commitSync();
                return true;
            });
        }

        var worker = new KafkaShareConsumer<String, String>(settings(Map.of("group.id", "java-queue")));
        worker.subscribe(List.of("orders"));
        repeat("queue", () -> !worker.poll(Duration.ofSeconds(1)).isEmpty());

        var admin = Admin.create(settings(Map.of()));
        repeat("admin", () -> {
            String name = "java-" + System.nanoTime();
            admin.createTopics(List.of(new NewTopic(name, 1, (short) 3))).all().get();
            admin.deleteTopics(List.of(name)).all().get();
            return true;
        });
        repeat("lists", () -> {
            long groups = admin.listGroups().all().get().stream().filter(group -> group.groupId().startsWith("idle-")).count();
            if (groups != Integer.parseInt(arguments[1])) throw new IllegalStateException(groups + " idle groups are listed");
            var ids = admin.listTransactions().all().get().stream().map(listing -> listing.transactionalId()).toList();
            if (!ids.contains("java")) throw new IllegalStateException("the listed transactional ids are " + ids);
            return true;
        });
        repeat("lag", () -> {
            Map<TopicPartition, OffsetSpec> ends = new HashMap<>();
            for (var partition : admin.listConsumerGroupOffsets("idle-0").partitionsToOffsetAndMetadata().get().keySet()) {
                ends.put(partition, OffsetSpec.latest());
            }
            return !admin.listOffsets(ends).all().get().isEmpty();
        });
    }

    static Map<String, Object> settings(Map<String, Object> own) {
        Map<String, Object> all = new HashMap<>(own);
        all.put("bootstrap.servers", bootstrap);
        for (String part : List.of("key", "value")) {
            all.put(part + ".serializer", StringSerializer.class);
            all.put(part + ".deserializer", StringDeserializer.class);
        }
        return all;
    }

    static void repeat(String name, Callable<Boolean> step) {
        new Thread(() -> {
            while (true) {
                try {
                    Thread.sleep(500);
                    if (step.call()) System.out.println(name);
                } catch (Exception error) {
                    System.out.println(name + ": " + error);
                }
            }
        }).start();
    }
}
