/// Kafka broker settings that Martlet does not have. Most are ignored, so that a `server.properties` works without changes. A setting is
/// rejected if ignoring it would leave the node less protected, or less connected to other nodes, than its operator believes.
enum KafkaOnly {
    /// Ignored; the log names it.
    case idle
    /// Ignored; the log also says why.
    case ignored(String)
    /// Rejected, with advice on what to do instead.
    case refused(String)

    /// Nil if Kafka has no such setting either.
    /// - Parameter hasPeers: whether other settings name the nodes of the cluster.
    init?(_ setting: Setting, hasPeers: Bool) {
        if KafkaSecuritySettings.contains(setting.key) {
            self = KafkaSecuritySettings.objection(to: setting.key, setting.value).map { .refused($0) } ?? .idle
            return
        }
        switch setting.key {
        case "zookeeper.connect", "controller.quorum.bootstrap.servers":
            guard !hasPeers else {
                self = .idle
                return
            }
            // Several addresses describe a cluster. This node would not join it, because the addresses have no node ids.
            let isForSeveral = setting.key != "zookeeper.connect" && setting.value.contains(",")
            let advice = "nodes find each other through the peers setting, for instance 1@host1:9094,2@host2:9094,3@host3:9094"
            self = isForSeveral ? .refused(advice) : .ignored("\(advice); without it this node is a single-node cluster")
        case "host.name", "port": self = .refused("set listeners, for instance PLAINTEXT://0.0.0.0:9092")
        case "advertised.host.name", "advertised.port":
            self = .refused("set advertised.listeners, for instance PLAINTEXT://broker.example.com:9092")
        case let key where Self.names.contains(key) || Self.families.contains(where: key.hasPrefix): self = .idle
        case let key where Self.ofClients.contains(key) || Self.plugIns.contains(where: key.hasPrefix): self = .idle
        default: return nil
        }
    }

    /// Whether a setting may belong to a plug-in or to a vendor's extension, which can define any key.
    static func isOfPlugIn(_ key: String) -> Bool {
        ["confluent.", "remote.", "kafka.metrics.", "zookeeper."].contains(where: key.hasPrefix) || plugIns.contains(where: key.hasPrefix)
    }

    /// Prefixes under which plug-ins have their settings. Those that protect anything need a class, which is rejected.
    private static let plugIns = ["kafka.rest.", "ldap.", "rlmm.config.", "rsm.config.", "cruise.control.", "prometheus.metrics."]

    /// Settings of clients, which people put into a broker's file and Kafka ignores there.
    private static let ofClients = Set(
        """
        acks auto.offset.reset batch.size bootstrap.servers buffer.memory client.id enable.auto.commit enable.idempotence
        fetch.message.max.bytes group.id linger.ms max.partition.fetch.bytes max.poll.interval.ms max.poll.records max.request.size
        retries security.protocol session.timeout.ms
        """.split(whereSeparator: \.isWhitespace).map(String.init))

    /// Prefixes of settings that only Kafka has. Do not add a prefix of security settings: it would hide misspelt names.
    private static let families = [
        "alter.log.dirs.", "confluent.", "group.share.", "group.streams.", "internal.metadata.", "kafka.metrics.", "metadata.",
        "password.encoder.", "quota.", "remote.", "replica.", "replication.quota.", "share.", "transaction.", "unstable.",
        "zookeeper.",
    ]

    /// The remaining settings of Kafka 2.8 to 4.3 that have no effect here.
    private static let names = Set(
        """
        add.partitions.to.txn.retry.backoff.max.ms add.partitions.to.txn.retry.backoff.ms
        broker.heartbeat.interval.ms broker.id.generation.enable
        control.plane.listener.name controlled.shutdown.enable controlled.shutdown.max.retries controlled.shutdown.retry.backoff.ms
        controller.performance.always.log.threshold.ms controller.performance.sample.period.ms
        controller.listener.names controller.quorum.append.linger.ms controller.quorum.auto.join.enable
        controller.quorum.election.backoff.max.ms controller.quorum.election.timeout.ms controller.quorum.fetch.timeout.ms
        controller.quorum.fetch.max.bytes controller.quorum.fetch.snapshot.max.bytes
        controller.quorum.request.timeout.ms controller.quorum.retry.backoff.ms controller.quota.window.num
        controller.quota.window.size.seconds controller.socket.timeout.ms
        delete.records.purgatory.purge.interval.requests early.start.listeners eligible.leader.replicas.enable
        fetch.purgatory.purge.interval.requests follower.fetch.last.tiered.offset.enable
        group.consumer.assignment.interval.ms group.consumer.assignor.offload.enable group.consumer.max.assignment.interval.ms
        group.consumer.min.assignment.interval.ms group.coordinator.append.linger.ms group.coordinator.background.threads
        group.coordinator.cached.buffer.max.bytes
        group.coordinator.new.enable group.coordinator.threads initial.broker.registration.timeout.ms inter.broker.listener.name
        inter.broker.protocol.version leader.imbalance.check.interval.seconds leader.imbalance.per.broker.percentage
        log.cleaner.io.buffer.load.factor log.cleaner.io.buffer.size log.cleaner.io.max.bytes.per.second
        log.dir.failure.timeout.ms log.flush.offset.checkpoint.interval.ms log.flush.scheduler.interval.ms
        log.flush.start.offset.checkpoint.interval.ms log.initial.task.delay.ms log.message.downconversion.enable
        log.message.format.version log.message.timestamp.difference.max.ms max.connection.creation.rate metric.reporters
        metrics.num.samples metrics.recording.level metrics.sample.window.ms num.replica.alter.log.dirs.threads
        offsets.commit.required.acks offsets.commit.timeout.ms offsets.load.buffer.size offsets.topic.compression.codec
        offsets.topic.segment.bytes producer.id.expiration.check.interval.ms
        producer.purgatory.purge.interval.requests queued.max.request.bytes queued.max.requests request.timeout.ms reserved.broker.max.id
        server.max.startup.time.ms socket.connection.setup.timeout.max.ms
        socket.connection.setup.timeout.ms socket.listen.backlog.size ssl.allow.dn.changes ssl.allow.san.changes
        ssl.endpoint.identification.algorithm ssl.protocol
        ssl.secure.random.implementation telemetry.max.bytes
        unclean.leader.election.interval.ms
        """.split(whereSeparator: \.isWhitespace).map(String.init))
}
