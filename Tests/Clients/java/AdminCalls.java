import java.util.ArrayList;
import java.util.Base64;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.admin.DescribeClusterResult;
import org.apache.kafka.clients.admin.DescribeConfigsOptions;
import org.apache.kafka.clients.admin.ExpireDelegationTokenOptions;
import org.apache.kafka.clients.admin.MemberToRemove;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.admin.RemoveMembersFromConsumerGroupOptions;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.apache.kafka.common.quota.ClientQuotaFilterComponent;
import org.apache.kafka.common.security.token.delegation.DelegationToken;

/** The AdminClient's calls that both releases have; `Release` has the others. */
final class AdminCalls {
    private AdminCalls() {}

    static Object call(String name, Map<String, Object> with, Admin admin) throws Exception {
        String topic = (String) with.get("topic"), group = (String) with.get("group");
        switch (name) {
            case "topics": {
                Map<String, Object> found = new TreeMap<>();
                for (TopicDescription each : Release.describe(admin, admin.listTopics().names().get())) found.put(each.name(), each.partitions().size());
                return found;
            }
            case "describe-topic": {
                Map<Object, Object> found = new TreeMap<>();
                for (TopicPartitionInfo each : Calls.first(Release.describe(admin, List.of(topic))).partitions()) {
                    found.put(each.partition(), Map.of("leader", each.leader().id(), "replicas", ids(each.replicas()), "isr", ids(each.isr())));
                }
                return found;
            }
            case "create-topic": {
                Map<String, String> configs = new HashMap<>();
                Program.map(with.get("configs")).forEach((key, value) -> configs.put(key, (String) value));
                Optional<Short> replicas = Optional.ofNullable((Long) with.get("replicas")).map(Long::shortValue);
                NewTopic made = new NewTopic(topic, Optional.of(Program.integer(with.get("count"))), replicas).configs(configs);
                return admin.createTopics(List.of(made)).all().get();
            }
            case "delete-topic":
                return admin.deleteTopics(List.of(topic)).all().get();
            case "create-partitions":
                return admin.createPartitions(Map.of(topic, NewPartitions.increaseTo(Program.integer(with.get("count"))))).all().get();
            case "delete-records": {
                TopicPartition at = Calls.partition(with);
                RecordsToDelete before = RecordsToDelete.beforeOffset((Long) with.get("offset"));
                return admin.deleteRecords(Map.of(at, before)).lowWatermarks().get(at).get().lowWatermark();
            }
            case "describe-configs":
                return configs(with, admin);
            case "change-configs": {
                List<AlterConfigOp> changes = new ArrayList<>();
                Program.map(with.get("set")).forEach((key, value) ->
                    changes.add(new AlterConfigOp(new ConfigEntry(key, (String) value), AlterConfigOp.OpType.SET)));
                for (Object key : Program.list(with.get("delete"))) {
                    changes.add(new AlterConfigOp(new ConfigEntry((String) key, null), AlterConfigOp.OpType.DELETE));
                }
                return admin.incrementalAlterConfigs(Map.of(resource(with), changes)).all().get();
            }
            case "list-offsets": {
                OffsetSpec which = Release.spec((String) with.get("which"));
                Map<TopicPartition, OffsetSpec> asked = new HashMap<>();
                for (TopicPartition at : Calls.partitions(with)) asked.put(at, which);
                return Calls.numbered(admin.listOffsets(asked).all().get(), found -> found.offset());
            }
            case "describe-cluster": {
                DescribeClusterResult found = admin.describeCluster();
                Map<String, Object> told = new HashMap<>();
                told.put("id", found.clusterId().get());
                told.put("controller", found.controller().get().id());
                told.put("nodes", found.nodes().get().stream().map(node -> node.host() + ":" + node.port()).sorted().collect(Collectors.toList()));
                return told;
            }
            case "elect-leaders": {
                Map<TopicPartition, Optional<Throwable>> found =
                    admin.electLeaders(ElectionType.PREFERRED, new java.util.HashSet<>(Calls.partitions(with))).partitions().get();
                return Calls.numbered(found, error -> error.map(Program::error).orElse(Map.of()));
            }
            case "reassign": {
                // No target ends what is under way.
                Optional<NewPartitionReassignment> to =
                    Optional.ofNullable(with.get("replicas")).map(ids -> new NewPartitionReassignment(Program.integers(ids)));
                Map<TopicPartition, Optional<NewPartitionReassignment>> asked = new HashMap<>();
                for (TopicPartition at : Calls.partitions(with)) asked.put(at, to);
                return admin.alterPartitionReassignments(asked).all().get();
            }
            case "reassignments":
                return admin.listPartitionReassignments().reassignments().get().keySet().stream().map(String::valueOf).sorted().collect(Collectors.toList());
            case "log-sizes":
                return Release.logSizes(admin, Program.integer(with.get("node")));
            case "groups":
                return admin.listConsumerGroups().all().get().stream().map(found -> found.groupId()).collect(Collectors.toCollection(TreeSet::new));
            case "describe-group": {
                ConsumerGroupDescription found = admin.describeConsumerGroups(List.of(group)).all().get().get(group);
                Map<String, Object> told = new HashMap<>();
                told.put("state", found.state());
                told.put("assignor", found.partitionAssignor());
                told.put("coordinator", found.coordinator().id());
                told.put("members", found.members().stream().map(member -> Map.of(
                    "client", member.clientId(), "host", member.host(), "instance", member.groupInstanceId().orElse(""),
                    "partitions", member.assignment().topicPartitions().size())).collect(Collectors.toList()));
                return told;
            }
            case "delete-group":
                return admin.deleteConsumerGroups(List.of(group)).all().get();
            case "committed": {
                Map<TopicPartition, org.apache.kafka.clients.consumer.OffsetAndMetadata> found =
                    admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata().get();
                found.keySet().removeIf(at -> !at.topic().equals(topic));
                return Calls.numbered(found, offset -> List.of(offset.offset(), offset.metadata()));
            }
            case "alter-offsets":
                return admin.alterConsumerGroupOffsets(group, Calls.offsets(with)).all().get();
            case "delete-offsets":
                return admin.deleteConsumerGroupOffsets(group, new java.util.HashSet<>(Calls.partitions(with))).all().get();
            case "remove-members": {
                List<MemberToRemove> who = Program.<String>list(with.get("instances")).stream().map(MemberToRemove::new).collect(Collectors.toList());
                // Without names, all of them.
                return admin.removeMembersFromConsumerGroup(group,
                    who.isEmpty() ? new RemoveMembersFromConsumerGroupOptions() : new RemoveMembersFromConsumerGroupOptions(who)).all().get();
            }
            case "alter-quotas": {
                List<ClientQuotaAlteration.Op> changes = new ArrayList<>();
                Program.<Object>map(with.get("quotas"))
                    .forEach((quota, value) -> changes.add(new ClientQuotaAlteration.Op(quota, value == null ? null : ((Number) value).doubleValue())));
                return admin.alterClientQuotas(List.of(new ClientQuotaAlteration(new ClientQuotaEntity(Program.map(with.get("entity"))), changes))).all().get();
            }
            case "quotas": {
                List<ClientQuotaFilterComponent> parts = new ArrayList<>();
                Program.<String>map(with.get("entity")).forEach((type, of) -> parts.add(
                    of == null ? ClientQuotaFilterComponent.ofDefaultEntity(type) : ClientQuotaFilterComponent.ofEntity(type, of)));
                return admin.describeClientQuotas(ClientQuotaFilter.containsOnly(parts)).entities().get().values();
            }
            case "create-token": {
                DelegationToken token = admin.createDelegationToken().delegationToken().get();
                return Map.of("id", token.tokenInfo().tokenId(), "password", token.hmacAsBase64String());
            }
            case "tokens":
                return admin.describeDelegationToken().delegationTokens().get().stream().map(each -> each.tokenInfo().tokenId()).collect(Collectors.toList());
            case "end-token":
                return admin.expireDelegationToken(Base64.getDecoder().decode((String) with.get("password")),
                    new ExpireDelegationTokenOptions().expiryTimePeriodMs(-1)).expiryTimestamp().get();
            default:
                return Release.call(name, with, admin);
        }
    }

    static List<Integer> ids(Collection<Node> nodes) {
        return nodes.stream().map(Node::id).collect(Collectors.toList());
    }

    /** A group's, a topic's, or a node's. */
    static ConfigResource resource(Map<String, Object> with) {
        if (with.get("group_config") != null) return new ConfigResource(ConfigResource.Type.valueOf("GROUP"), (String) with.get("group_config"));
        Object node = with.get("node");
        return node == null
            ? new ConfigResource(ConfigResource.Type.TOPIC, (String) with.get("topic"))
            : new ConfigResource(ConfigResource.Type.BROKER, String.valueOf(node));
    }

    private static Map<String, Object> configs(Map<String, Object> with, Admin admin) throws Exception {
        ConfigResource resource = resource(with);
        Map<String, Object> found = new TreeMap<>();
        DescribeConfigsOptions options = new DescribeConfigsOptions().includeSynonyms(true).includeDocumentation(true);
        for (ConfigEntry entry : admin.describeConfigs(List.of(resource), options).all().get().get(resource).entries()) {
            Map<String, Object> told = new LinkedHashMap<>();
            told.put("value", entry.value());
            told.put("source", entry.source());
            told.put("read_only", entry.isReadOnly());
            told.put("type", entry.type());
            told.put("documentation", entry.documentation());
            told.put("synonyms", entry.synonyms().stream().map(each -> {
                List<Object> pair = new ArrayList<>();
                pair.add(each.source());
                pair.add(each.value());
                return pair;
            }).collect(Collectors.toList()));
            found.put(entry.name(), told);
        }
        return found;
    }
}
