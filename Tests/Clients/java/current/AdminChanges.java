import java.lang.reflect.Method;
import java.time.Duration;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionReplica;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.token.delegation.DelegationToken;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Makes each changing call of `Admin` once, with the name of its method as the client id. */
final class AdminChanges {
    private interface Call {
        KafkaFuture<?> on(Admin admin) throws Exception;
    }

    private static final TopicPartition FIRST = new TopicPartition("orders", 0), SECOND = new TopicPartition("orders", 1);

    private final Map<String, Object> with;
    /** The name of each call's exception; empty after a success. */
    private final Map<String, Object> errors = new LinkedHashMap<>();

    private AdminChanges(Map<String, Object> with) {
        this.with = with;
    }

    static Object run(Map<String, Object> with, Admin setup) throws Exception {
        AdminChanges changes = new AdminChanges(with);
        changes.topics(setup);
        changes.groups();
        changes.transactions(setup);
        DelegationToken token = changes.access();
        changes.cluster(setup);
        changes.call("deleteTopics", admin -> admin.deleteTopics(List.of("orders")).all());
        Set<String> methods = Arrays.stream(Admin.class.getMethods()).map(Method::getName).collect(Collectors.toCollection(TreeSet::new));
        return Map.of("errors", changes.errors, "methods", methods, "token", token.tokenInfo().tokenId(), "hmac", token.hmacAsBase64String());
    }

    private Object call(String method, Call call) throws Exception {
        try (Admin admin = Admin.create(Program.settings(with, "client.id", method))) {
            Object result = call.on(admin).get();
            errors.put(method, "");
            return result;
        } catch (ExecutionException e) {
            errors.put(method, e.getCause().getClass().getSimpleName());
            return null;
        }
    }

    private void topics(Admin setup) throws Exception {
        NewTopic orders = new NewTopic("orders", Optional.of(3), Optional.empty());
        setup.createTopics(List.of(orders), new CreateTopicsOptions().validateOnly(true)).all().get();
        call("createTopics", admin -> admin.createTopics(List.of(orders)).all());
        call("createPartitions", admin -> admin.createPartitions(Map.of("orders", NewPartitions.increaseTo(4))).all());
        AlterConfigOp retention = new AlterConfigOp(new ConfigEntry("retention.ms", "86400000"), AlterConfigOp.OpType.SET);
        ConfigResource topic = new ConfigResource(ConfigResource.Type.TOPIC, "orders");
        setup.incrementalAlterConfigs(Map.of(topic, List.of(retention)), new AlterConfigsOptions().validateOnly(true)).all().get();
        call("incrementalAlterConfigs", admin -> admin.incrementalAlterConfigs(Map.of(topic, List.of(retention))).all());
        RecordsToDelete all = RecordsToDelete.beforeOffset(-1);
        call("deleteRecords", admin -> admin.deleteRecords(Map.of(FIRST, all, SECOND, all, new TopicPartition("orders", 2), all)).all());
    }

    private void groups() throws Exception {
        Map<TopicPartition, OffsetAndMetadata> offsets = Map.of(FIRST, new OffsetAndMetadata(0), SECOND, new OffsetAndMetadata(0));
        call("alterConsumerGroupOffsets", admin -> admin.alterConsumerGroupOffsets("billing", offsets).all());
        call("deleteConsumerGroupOffsets", admin -> admin.deleteConsumerGroupOffsets("billing", Set.of(FIRST)).all());
        call("deleteConsumerGroups", admin -> admin.deleteConsumerGroups(List.of("billing")).all());
        call("alterStreamsGroupOffsets", admin -> admin.alterStreamsGroupOffsets("counting", offsets).all());
        call("deleteStreamsGroupOffsets", admin -> admin.deleteStreamsGroupOffsets("counting", Set.of(FIRST)).all());
        call("deleteStreamsGroups", admin -> admin.deleteStreamsGroups(List.of("counting")).all());
        call("alterShareGroupOffsets", admin -> admin.alterShareGroupOffsets("jobs", Map.of(FIRST, 0L)).all());
        call("deleteShareGroupOffsets", admin -> admin.deleteShareGroupOffsets("jobs", Set.of("orders")).all());
        call("deleteShareGroups", admin -> admin.deleteShareGroups(List.of("jobs")).all());
        // A dynamic member commits and leaves by itself. A static one stays until it is removed.
        for (String instance : Arrays.asList(null, "static")) {
            var settings = Program.settings(with, "client.id", "member", "group.id", "readers", "group.instance.id", instance, "fetch.max.wait.ms", 10);
            try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
                consumer.subscribe(List.of("orders"));
                while (consumer.assignment().isEmpty()) consumer.poll(Duration.ofMillis(20));
                consumer.commitSync(offsets);
            }
        }
        var members = new RemoveMembersFromConsumerGroupOptions(List.of(new MemberToRemove("static")));
        call("removeMembersFromConsumerGroup", admin -> admin.removeMembersFromConsumerGroup("readers", members).all());
    }

    private void transactions(Admin setup) throws Exception {
        var settings = Program.settings(with, "client.id", "producer", "transactional.id", "writer");
        var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
        try {
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>("orders", 0, "key", "value")).get();
            ProducerState open = setup.describeProducers(List.of(FIRST)).partitionResult(FIRST).get().activeProducers().get(0);
            var abort = new AbortTransactionSpec(FIRST, open.producerId(), (short) open.producerEpoch(), open.coordinatorEpoch().orElse(0));
            call("abortTransaction", admin -> admin.abortTransaction(abort).all());
            call("forceTerminateTransaction", admin -> admin.forceTerminateTransaction("writer").result());
            call("fenceProducers", admin -> admin.fenceProducers(List.of("writer")).all());
        } finally {
            producer.close(Duration.ZERO);
        }
    }

    private DelegationToken access() throws Exception {
        AclBinding acl = new AclBinding(
            new ResourcePattern(ResourceType.TOPIC, "salaries", PatternType.LITERAL),
            new AccessControlEntry("User:bob", "*", AclOperation.READ, AclPermissionType.ALLOW));
        call("createAcls", admin -> admin.createAcls(List.of(acl)).all());
        call("deleteAcls", admin -> admin.deleteAcls(List.of(acl.toFilter())).all());
        var quota = new ClientQuotaAlteration(
            new ClientQuotaEntity(Map.of("user", "bob")), List.of(new ClientQuotaAlteration.Op("producer_byte_rate", 1024.0)));
        call("alterClientQuotas", admin -> admin.alterClientQuotas(List.of(quota)).all());
        var password = new UserScramCredentialUpsertion(
            "bob", new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 4096), (String) with.get("password"));
        call("alterUserScramCredentials", admin -> admin.alterUserScramCredentials(List.of(password)).all());
        DelegationToken token = (DelegationToken) call("createDelegationToken", admin -> admin.createDelegationToken().delegationToken());
        call("renewDelegationToken", admin -> admin.renewDelegationToken(token.hmac()).expiryTimestamp());
        call("expireDelegationToken", admin -> admin.expireDelegationToken(token.hmac()).expiryTimestamp());
        return token;
    }

    private void cluster(Admin setup) throws Exception {
        List<Integer> replicas = AdminCalls.ids(Calls.first(Release.describe(setup, List.of("orders"))).partitions().get(0).replicas());
        var target = Optional.of(new NewPartitionReassignment(replicas));
        call("alterPartitionReassignments", admin -> admin.alterPartitionReassignments(Map.of(FIRST, target)).all());
        call("electLeaders", admin -> admin.electLeaders(ElectionType.PREFERRED, null).all());
        var replica = new TopicPartitionReplica("orders", 0, Calls.first(setup.describeCluster().nodes().get()).id());
        call("alterReplicaLogDirs", admin -> admin.alterReplicaLogDirs(Map.of(replica, "/elsewhere")).all());
        short level = setup.describeFeatures().featureMetadata().get().finalizedFeatures().get("martlet.version").maxVersionLevel();
        var update = Map.of("martlet.version", new FeatureUpdate(level, FeatureUpdate.UpgradeType.UPGRADE));
        call("updateFeatures", admin -> admin.updateFeatures(update, new UpdateFeaturesOptions()).all());
        call("unregisterBroker", admin -> admin.unregisterBroker(99).all());
        call("addRaftVoter", admin -> admin.addRaftVoter(99, Uuid.randomUuid(), Set.of(new RaftVoterEndpoint("PEERS", "127.0.0.1", 1))).all());
        call("removeRaftVoter", admin -> admin.removeRaftVoter(99, Uuid.randomUuid()).all());
    }
}
