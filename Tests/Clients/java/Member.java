import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CountDownLatch;
import java.util.regex.Pattern;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/**
 * A group member: its options, commands and events are those of Tests/Clients/members/base.py. Beside them, `commit` may be `auto`: the library
 * commits by itself, as it does by default; and `pattern` is a regular expression to subscribe to: partitions are then told as TOPIC/NUMBER.
 * `poll_ms` is the timeout of each poll, 100 by default. The command `end` stops the member at once, without a last commit.
 */
final class Member implements ConsumerRebalanceListener {
    private static final Map<String, String> ASSIGNORS = Map.of(
        "range", "RangeAssignor", "roundrobin", "RoundRobinAssignor", "sticky", "StickyAssignor", "cooperative", "CooperativeStickyAssignor");
    private static final long LAST_COMMIT_WITHIN_MS = 15_000;

    private final Map<String, Object> options;
    private final Object number;
    private final String topic;
    private final String commitMode;
    private final long pollMs;
    private final KafkaConsumer<byte[], byte[]> consumer;
    private final CountDownLatch mayJoin = new CountDownLatch(1);
    private volatile boolean going;
    private volatile boolean leaving;
    private volatile boolean ending;
    private final Map<TopicPartition, Long> positions = new HashMap<>();
    private final Map<TopicPartition, Long> counts = new HashMap<>();

    /** @param number told with each event, where several members live in one machine. */
    Member(Map<String, Object> options, Object number) {
        this.options = options;
        this.number = number;
        topic = (String) options.get("topic");
        commitMode = (String) options.getOrDefault("commit", "revoke");
        pollMs = ((Number) options.getOrDefault("poll_ms", 100L)).longValue();
        // Without one, the library's own choice.
        boolean isClassic = !"consumer".equals(options.get("protocol"));
        String assignor = isClassic ? ASSIGNORS.get(options.getOrDefault("assignor", "")) : null;
        Properties settings = Program.settings(options,
            "group.id", options.get("group"),
            "group.protocol", options.get("protocol"),
            "group.remote.assignor", isClassic ? null : options.get("assignor"),
            "client.id", options.get("client_id"),
            "group.instance.id", options.get("instance"),
            "session.timeout.ms", options.get("session_ms"),
            "heartbeat.interval.ms", options.get("heartbeat_ms"),
            "metadata.max.age.ms", options.get("refresh_ms"),
            "partition.assignment.strategy", assignor == null ? null : "org.apache.kafka.clients.consumer." + assignor,
            "auto.offset.reset", options.getOrDefault("reset", "earliest"),
            "enable.auto.commit", commitMode.equals("auto"));
        consumer = new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer());
    }

    private void tell(String event, Object... facts) {
        Map<String, Object> line = new LinkedHashMap<>();
        if (number != null) line.put("member", number);
        line.put("e", event);
        line.put("t", now());
        for (int i = 0; i < facts.length; i += 2) line.put((String) facts[i], facts[i + 1]);
        Program.tell(line);
    }

    private static double now() {
        return System.currentTimeMillis() / 1000.0;
    }

    /** Takes a command. */
    void obey(String word) {
        if (word.equals("go")) going = true;
        if (word.equals("leave")) leaving = true;
        if (word.equals("end")) {
            ending = true;
            leaving = true;
            consumer.wakeup();
        }
        if (!word.equals("go")) mayJoin.countDown();
    }

    void live() throws Exception {
        tell("ready");
        mayJoin.await();
        try {
            tell("joining");
            if (options.get("pattern") != null) consumer.subscribe(Pattern.compile((String) options.get("pattern")), this);
            else if (options.get("regex") != null) Release.subscribe(consumer, (String) options.get("regex"), this);
            else consumer.subscribe(List.of(topic), this);
            while (!leaving) {
                if (commitMode.equals("count")) count();
                else if (deal() && commitMode.equals("batch")) commit(due(positions.keySet()));
            }
            if (ending) return;
            leave();
        } catch (Exception e) {
            if (ending) return;
            tell("error", "what", e.toString());
            throw e;
        } finally {
            // A consumer that stays open keeps a core busy once its cluster is gone.
            ending = true;
            consumer.close(Duration.ZERO);
        }
        tell("left");
    }

    private void leave() {
        tell("leaving");
        long end = System.currentTimeMillis() + LAST_COMMIT_WITHIN_MS;
        while (!commitMode.equals("count") && !commit(due(positions.keySet()))) {
            if (System.currentTimeMillis() > end) {
                tell("error", "what", "leaves without its last commit, which was refused for " + LAST_COMMIT_WITHIN_MS + " ms");
                break;
            }
            deal();
        }
        positions.clear();
        consumer.close();
    }

    /** Takes records and deals with them; whether there were any. */
    private boolean deal() {
        ConsumerRecords<byte[], byte[]> found = poll();
        List<Object> dealt = new ArrayList<>();
        for (ConsumerRecord<byte[], byte[]> record : found) {
            TopicPartition at = new TopicPartition(record.topic(), record.partition());
            positions.put(at, record.offset() + 1);
            dealt.add(List.of(name(at), record.offset()));
        }
        if (!dealt.isEmpty()) tell("records", "records", dealt);
        return !dealt.isEmpty();
    }

    private ConsumerRecords<byte[], byte[]> poll() {
        try {
            return consumer.poll(Duration.ofMillis(pollMs));
        } catch (IllegalStateException e) {
            if (!PositionRace.caused(e)) throw e;
            Map<TopicPartition, OffsetAndMetadata> committed = consumer.committed(consumer.assignment());
            for (TopicPartition at : consumer.assignment()) {
                consumer.seek(at, positions.getOrDefault(at, committed.get(at) == null ? 0 : committed.get(at).offset()));
            }
            return ConsumerRecords.empty();
        }
    }

    /** Consumes nothing, and commits the next number for each partition that it owns. */
    private void count() throws InterruptedException {
        consumer.pause(consumer.assignment());
        consumer.poll(Duration.ofMillis(consumer.assignment().isEmpty() ? 100 : 0));
        if (going) {
            long from = ((Number) options.getOrDefault("from", 0L)).longValue();
            for (TopicPartition at : consumer.assignment()) counts.merge(at, from + 1, (before, first) -> before + 1);
            Map<TopicPartition, Long> mine = new HashMap<>(counts);
            mine.keySet().retainAll(consumer.assignment());
            commit(mine);
        }
        Thread.sleep((long) (1000 * ((Number) options.getOrDefault("every", 0.02)).doubleValue()));
    }

    private Map<TopicPartition, Long> due(Collection<TopicPartition> partitions) {
        Map<TopicPartition, Long> found = new HashMap<>(positions);
        found.keySet().retainAll(partitions);
        return found;
    }

    private boolean commit(Map<TopicPartition, Long> offsets) {
        if (offsets.isEmpty() || commitMode.equals("auto") || ending) return true;
        Map<TopicPartition, OffsetAndMetadata> asked = new HashMap<>();
        Map<Object, Object> told = new TreeMap<>();
        offsets.forEach((at, offset) -> {
            asked.put(at, new OffsetAndMetadata(offset));
            told.put(name(at), offset);
        });
        double began = now();
        try {
            consumer.commitSync(asked);
        } catch (KafkaException e) {
            boolean postponed = leaving && e instanceof RebalanceInProgressException;
            tell(postponed ? "postponed" : "refused", "offsets", told, "took", now() - began, "what", e.toString());
            return false;
        }
        tell("ack", "offsets", told, "took", now() - began, "generation", consumer.groupMetadata().generationId());
        return true;
    }

    private Object name(TopicPartition at) {
        return topic != null ? (Object) at.partition() : at.topic() + "/" + at.partition();
    }

    private Collection<Object> names(Collection<TopicPartition> partitions) {
        Collection<Object> found = new TreeSet<>();
        for (TopicPartition at : partitions) found.add(name(at));
        return found;
    }

    @Override
    public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
        tell("assigned", "parts", names(partitions), "generation", consumer.groupMetadata().generationId());
    }

    @Override
    public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
        if (!commitMode.equals("count")) commit(due(partitions));
        positions.keySet().removeAll(partitions);
        tell("revoked", "parts", names(partitions));
    }

    @Override
    public void onPartitionsLost(Collection<TopicPartition> partitions) {
        positions.keySet().removeAll(partitions);
        tell("lost", "parts", names(partitions));
    }
}
