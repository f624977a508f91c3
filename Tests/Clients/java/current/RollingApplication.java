import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** An instance of the applications that Tests/Clients/harness/rolling.py describes. */
record RollingApplication(String role, String name, String bootstrap, String topic, String position) {
    private static final Set<String> STOPPED = ConcurrentHashMap.newKeySet();

    public static void main(String[] arguments) {
        Program.input().lines().map(line -> line.split(" ")).forEach(words -> {
            if (words[0].equals("stop")) STOPPED.add(words[1]);
            else new Thread(new RollingApplication(words[0], words[1], words[2], words[3], words[4])::run).start();
        });
        Runtime.getRuntime().halt(0);
    }

    private void run() {
        try {
            if (role.equals("produce")) produce();
            else consume();
        } catch (Exception e) {
            System.out.println("error " + name + " " + e);
        }
        System.out.println("stopped " + name);
    }

    private Properties settings(Object... more) {
        return Program.settings(Map.of("bootstrap", bootstrap, "settings", Map.of("client.id", name)), more);
    }

    private void report(String event, int partition, long offset, String value, long timestamp) {
        System.out.println(event + " " + name + " " + partition + " " + offset + " " + value + " " + (System.currentTimeMillis() - timestamp));
    }

    private void produce() throws InterruptedException {
        try (var producer = new KafkaProducer<>(settings(), new StringSerializer(), new StringSerializer())) {
            for (int number = 0; !STOPPED.contains(name); number++) {
                String value = name + ":" + number;
                long began = System.currentTimeMillis();
                producer.send(new ProducerRecord<>(topic, value, value), (written, error) -> {
                    if (error == null) report("written", written.partition(), written.offset(), value, began);
                    else System.out.println("error " + name + " " + error);
                });
                Thread.sleep(50);
            }
        }
    }

    private void consume() {
        boolean isMember = role.equals("consume");
        Properties settings = settings("group.id", isMember ? position : null, "auto.offset.reset", isMember ? "earliest" : "none");
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            if (isMember) {
                consumer.subscribe(List.of(topic));
            } else {
                String[] offsets = position.split(",");
                consumer.assign(IntStream.range(0, offsets.length).mapToObj(index -> new TopicPartition(topic, index)).toList());
                for (TopicPartition at : consumer.assignment()) consumer.seek(at, Long.parseLong(offsets[at.partition()]));
            }
            while (!STOPPED.contains(name)) {
                consumer.poll(Duration.ofMillis(100)).forEach(read -> report("read", read.partition(), read.offset(), read.value(), read.timestamp()));
            }
        }
    }
}
