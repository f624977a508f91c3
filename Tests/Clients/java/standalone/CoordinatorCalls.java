import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.GroupIdNotFoundException;

/** Makes each admin call that a node forwards for other libraries, on the group and transactional id `billing` and the topic `orders`. */
public class CoordinatorCalls {
    public static void main(String[] arguments) throws Exception {
        var first = new TopicPartition("orders", 0);
        try (var admin = Admin.create(Map.of("bootstrap.servers", arguments[0]))) {
            admin.listOffsets(Map.of(first, OffsetSpec.latest())).all().get();
            admin.alterConsumerGroupOffsets("billing", Map.of(first, new OffsetAndMetadata(0))).all().get();
            admin.listConsumerGroupOffsets("billing").all().get();
            admin.describeConsumerGroups(List.of("billing")).all().get();
            admin.deleteConsumerGroupOffsets("billing", Set.of(new TopicPartition("orders", 1))).all().get();
            admin.describeTransactions(List.of("billing")).all().get();
            try {
                admin.deleteConsumerGroups(List.of("billing")).all().get();
            } catch (ExecutionException error) {
                // The test replaces only the response, so the first attempt has deleted the group.
                if (!(error.getCause() instanceof GroupIdNotFoundException)) throw error;
            }
        }
    }
}
