import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;

/** What only the 2.6 release does so. */
final class Release {
    private Release() {}

    static Collection<TopicDescription> describe(Admin admin, Collection<String> topics) throws Exception {
        return admin.describeTopics(topics).all().get().values();
    }

    static void subscribe(Consumer<?, ?> consumer, String regex, ConsumerRebalanceListener listener) {
        throw new UnsupportedOperationException("this release has only the classic group protocol");
    }

    static OffsetSpec spec(String which) {
        return which.equals("earliest") ? OffsetSpec.earliest() : OffsetSpec.latest();
    }

    static Map<String, Object> logSizes(Admin admin, int node) throws Exception {
        Map<String, Object> sizes = new TreeMap<>();
        admin.describeLogDirs(List.of(node)).all().get().get(node).values().forEach(directory ->
            directory.replicaInfos.forEach((at, replica) -> sizes.put(at.toString(), replica.size)));
        return sizes;
    }

    @SuppressWarnings("deprecation")
    static Object call(String name, Map<String, Object> with, Admin admin) throws Exception {
        if (!name.equals("alter-configs")) throw new IllegalArgumentException("no call " + name);
        Map<String, String> configs = new HashMap<>();
        Program.map(with.get("configs")).forEach((key, value) -> configs.put(key, (String) value));
        Config all = new Config(configs.entrySet().stream().map(e -> new ConfigEntry(e.getKey(), e.getValue())).collect(Collectors.toList()));
        return admin.alterConfigs(Map.of(AdminCalls.resource(with), all)).all().get();
    }
}
