import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ClassicGroupDescription;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsSpec;
import org.apache.kafka.clients.admin.ListTransactionsOptions;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.ProducerState;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.admin.TransactionDescription;
import org.apache.kafka.clients.admin.TransactionListing;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.SubscriptionPattern;
import org.apache.kafka.common.TopicCollection;
import org.apache.kafka.common.TopicPartition;

/** What came after the 2.6 release. */
final class Release {
    private Release() {}

    static Collection<TopicDescription> describe(Admin admin, Collection<String> topics) throws Exception {
        return admin.describeTopics(topics).allTopicNames().get().values();
    }

    /** Subscribes to an expression that the server resolves (KIP-848). */
    static void subscribe(Consumer<?, ?> consumer, String regex, ConsumerRebalanceListener listener) {
        consumer.subscribe(new SubscriptionPattern(regex), listener);
    }

    static OffsetSpec spec(String which) {
        switch (which) {
            case "earliest": return OffsetSpec.earliest();
            case "latest": return OffsetSpec.latest();
            case "max-timestamp": return OffsetSpec.maxTimestamp();
            case "earliest-local": return OffsetSpec.earliestLocal();
            case "latest-tiered": return OffsetSpec.latestTiered();
            default: throw new IllegalArgumentException(which);
        }
    }

    static Map<String, Object> logSizes(Admin admin, int node) throws Exception {
        Map<String, Object> sizes = new TreeMap<>();
        admin.describeLogDirs(List.of(node)).allDescriptions().get().get(node).values().forEach(directory ->
            directory.replicaInfos().forEach((at, replica) -> sizes.put(at.toString(), replica.size())));
        return sizes;
    }

    static Object call(String name, Map<String, Object> with, Admin admin) throws Exception {
        String topic = (String) with.get("topic"), group = (String) with.get("group"), id = (String) with.get("transaction");
        switch (name) {
            case "topic-id":
                return admin.describeTopics(List.of(topic)).allTopicNames().get().get(topic).topicId();
            case "delete-topic-by-id":
                return admin.deleteTopics(TopicCollection.ofTopicIds(List.of(org.apache.kafka.common.Uuid.fromString((String) with.get("topic_id"))))).all().get();
            case "describe-producers": {
                TopicPartition at = Calls.partition(with);
                return admin.describeProducers(List.of(at)).all().get().get(at).activeProducers().stream()
                    .map(ProducerState::lastSequence).collect(Collectors.toList());
            }
            case "config-resources":
                return admin.listConfigResources().all().get().stream().map(found -> found.type() + " " + found.name()).collect(Collectors.toCollection(TreeSet::new));
            case "all-groups": {
                Map<String, Object> found = new TreeMap<>();
                admin.listGroups().all().get().forEach(each ->
                    found.put(each.groupId(), each.type().orElse(null) + " " + each.protocol() + " " + each.groupState().orElse(null)));
                return found;
            }
            case "describe-classic-group": {
                ClassicGroupDescription found = admin.describeClassicGroups(List.of(group)).all().get().get(group);
                return Map.of("state", found.state(), "protocol", found.protocol(), "data", found.protocolData(), "members", found.members().size());
            }
            case "describe-consumer-group": {
                ConsumerGroupDescription found = admin.describeConsumerGroups(List.of(group)).all().get().get(group);
                return Map.of("type", found.type(), "state", found.groupState(), "assignor", found.partitionAssignor(),
                    "epoch", found.groupEpoch().orElse(-1), "members", found.members().stream().map(member -> Map.of(
                        "upgraded", member.upgraded().orElse(false), "epoch", member.memberEpoch().orElse(-1),
                        "partitions", member.assignment().topicPartitions().size(),
                        "target", member.targetAssignment().map(target -> target.topicPartitions().size()).orElse(-1))).collect(Collectors.toList()));
            }
            case "share-members":
                return admin.describeShareGroups(List.of(group)).all().get().get(group).members().stream()
                    .map(member -> member.clientId() + " " + member.assignment().topicPartitions()).collect(Collectors.toList());
            case "share-offsets": {
                Map<String, Object> found = new TreeMap<>();
                admin.listShareGroupOffsets(Map.of(group, new ListShareGroupOffsetsSpec())).all().get().get(group)
                    .forEach((at, offset) -> found.put(at.toString(), List.of(offset.startOffset(), offset.lag().orElseThrow())));
                return found;
            }
            case "alter-share-offset":
                return admin.alterShareGroupOffsets(group, Map.of(Calls.partition(with), (Long) with.get("offset"))).all().get();
            case "delete-share-offsets":
                return admin.deleteShareGroupOffsets(group, Set.of(topic)).all().get();
            case "delete-share-group":
                return admin.deleteShareGroups(List.of(group)).all().get();
            case "features": {
                Map<String, Object> found = new HashMap<>();
                admin.describeFeatures().featureMetadata().get().finalizedFeatures().forEach((key, range) -> found.put(key, range.maxVersionLevel()));
                return found;
            }
            case "quorum": {
                var found = admin.describeMetadataQuorum().quorumInfo().get();
                return Map.of("leader", found.leaderId(), "voters", found.voters().stream().map(voter -> voter.replicaId()).sorted().collect(Collectors.toList()));
            }
            case "unregister":
                return admin.unregisterBroker(Program.integer(with.get("node"))).all().get();
            case "transactions": {
                Map<String, Object> states = new TreeMap<>();
                var options = new ListTransactionsOptions().filterOnTransactionalIdPattern((String) with.get("pattern"));
                for (TransactionListing each : admin.listTransactions(options).all().get()) states.put(each.transactionalId(), each.state().toString());
                return states;
            }
            case "transaction": {
                TransactionDescription told = admin.describeTransactions(List.of(id)).description(id).get();
                return Map.of("state", told.state().toString(), "partitions", told.topicPartitions().toString(), "timeout", told.transactionTimeoutMs());
            }
            case "set-password": {
                ScramCredentialInfo how = new ScramCredentialInfo(ScramMechanism.fromMechanismName((String) with.get("mechanism")), 4096);
                admin.alterUserScramCredentials(List.of(
                    new UserScramCredentialUpsertion((String) with.get("user"), how, (String) with.get("password")))).all().get();
                return null;
            }
            case "every-change":
                return AdminChanges.run(with, admin);
            case "fence":
                admin.fenceProducers(List.of(id)).all().get();
                return null;
            default:
                throw new IllegalArgumentException("no call " + name);
        }
    }
}
