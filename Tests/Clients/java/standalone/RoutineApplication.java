import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Clients with default settings and no retries of their own: BOOTSTRAP IDLE_GROUPS. Each prints its name after a step that made progress, and
 * "NAME: ERROR" after one that failed. The program prints "started" when all clients exist, which needs no running node.
 */
public class RoutineApplication {
    static String bootstrap;

    public static void main(String[] arguments) {
        bootstrap = arguments[0];
        var record = new ProducerRecord<String, String>("orders", "order");
        var producer = new KafkaProducer<String, String>(settings(Map.of()));
        repeat("producer", () -> producer.send(record).get().hasOffset());

        // Kafka gives these clients no error when their topic is deleted and created again.
        var scratchProducer = new KafkaProducer<String, String>(settings(Map.of()));
        repeat("scratch producer", () -> {
            for (int partition = 0; partition < 3; partition++) {
                scratchProducer.send(new ProducerRecord<>("scratch", partition, null, "note")).get();
            }
            return true;
        });
        for (String protocol : List.of("classic", "consumer")) {
            var consumer = new KafkaConsumer<String, String>(settings(Map.of("group.id", "scratch-" + protocol, "group.protocol", protocol)));
            consumer.subscribe(List.of("scratch"));
            repeat("scratch " + protocol, () -> !consumer.poll(Duration.ofSeconds(1)).isEmpty());
        }
        var committer = new KafkaConsumer<String, String>(settings(Map.of("group.id", "scratch-committer", "group.protocol", "consumer")));
        committer.subscribe(List.of("scratch"), new CommitBeforeRevocation(committer));
        repeat("scratch committer", () -> !committer.poll(Duration.ofSeconds(1)).isEmpty());

        var transactional = new KafkaProducer<String, String>(settings(Map.of("transactional.id", "java")));
        var hasTransactionalId = new AtomicBoolean();
        repeat("transactions", () -> {
            if (!hasTransactionalId.get()) transactional.initTransactions();
            hasTransactionalId.set(true);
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
        var idleGroups = new AtomicLong();
        repeat("groups", () -> {
            long groups = admin.listGroups().all().get().stream().filter(group -> group.groupId().startsWith("idle-")).count();
            if (groups < idleGroups.getAndSet(groups)) throw new IllegalStateException(groups + " idle groups are listed");
            return groups == Integer.parseInt(arguments[1]);
        });
        repeat("transactional ids", () -> {
            boolean isExpected = hasTransactionalId.get();
            long began = System.currentTimeMillis();
            var ids = admin.listTransactions().all().get().stream().map(listing -> listing.transactionalId()).toList();
            if (isExpected && !ids.contains("java")) throw new IllegalStateException("the list is incomplete: " + ids);
            if (ids.stream().distinct().count() < ids.size()) throw new IllegalStateException(ids + " has duplicates, at " + began);
            return isExpected;
        });
        repeat("lag", () -> {
            Map<TopicPartition, OffsetSpec> ends = new HashMap<>();
            for (var partition : admin.listConsumerGroupOffsets("idle-0").partitionsToOffsetAndMetadata().get().keySet()) {
                ends.put(partition, OffsetSpec.latest());
            }
            return !admin.listOffsets(ends).all().get().isEmpty();
        });
        System.out.println("started");
    }

    record CommitBeforeRevocation(KafkaConsumer<String, String> consumer) implements ConsumerRebalanceListener {
        @Override
        public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
            consumer.commitSync();
        }

        @Override
        public void onPartitionsAssigned(Collection<TopicPartition> partitions) {}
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
            for (long pause = 0; true; pause = 500) {
                try {
                    Thread.sleep(pause);
                    if (step.call()) System.out.println(name);
                } catch (Exception error) {
                    System.out.println(name + ": " + error);
                }
            }
        }).start();
    }
}
