// Settings that are accepted and reported but have no effect. Kafka's tools set them, and files that were written for Kafka contain them.

extension BrokerConfigs {
    /// Each is dynamic or static as it is in Kafka.
    static let stored: [ConfigDefinition] =
        TopicConfigs.all.compactMap { topic in
            topic.config.effect == .stored ? topic.brokerName.map { topicDefault(topic, $0) } : nil
        } + storage + threads + coordinators

    private static func start(
        _ name: String, _ kind: ConfigKind, _ value: String?, _ rule: ConfigRule, _ documentation: String
    ) -> ConfigDefinition {
        ConfigDefinition(name, kind, value, rule, .stored, .atStart, documentation)
    }

    private static func live(
        _ name: String, _ kind: ConfigKind, _ value: String?, _ rule: ConfigRule, isListedOnlyWhenSet: Bool = false, _ documentation: String
    ) -> ConfigDefinition {
        var config = ConfigDefinition(name, kind, value, rule, .stored, .dynamic, documentation)
        config.isListedOnlyWhenSet = isListedOnlyWhenSet
        return config
    }

    private static let storage: [ConfigDefinition] = [
        live(
            "replica.alter.log.dirs.io.max.bytes.per.second", .long, "\(Int64.max)", .atLeast(0), isListedOnlyWhenSet: true,
            "In Kafka, the rate at which replicas move between the directories of a broker. A Martlet node has one directory."),
        start("process.roles", .list, "broker,controller", .any, "Every Martlet node is both broker and controller."),
        start("security.inter.broker.protocol", .string, nil, .any, "In Kafka, the protocol between brokers."),
        start(
            "broker.session.timeout.ms", .int, "9000", .any,
            "In Kafka, how long a broker may miss heartbeats before it is fenced. Martlet uses limits.metadata.absence-max-ms instead."),
        start(
            "log.roll.jitter.hours", .int, "0", .atLeast(0),
            "The maximum random jitter subtracted from log.roll.hours. Applies if log.roll.jitter.ms is not set."),
        start(
            "offsets.topic.num.partitions", .int, "50", .atLeast(1),
            "In Kafka, the number of partitions of the offsets topic. In Martlet, coordinators are separate Raft groups: see limits.groups.shards and offsets.topic.enable."
        ),
        start("offsets.topic.replication.factor", .short, "3", .atLeast(1), "In Kafka, the replication factor of the offsets topic."),
    ]

    private static let threads: [ConfigDefinition] = [
        live(
            "background.threads", .int, "10", .atLeast(1),
            "In Kafka, the number of threads for background tasks. Martlet uses one thread, in addition to the event loops (cores)."),
        live("log.cleaner.threads", .int, "1", .atLeast(0), "In Kafka, the number of threads for compaction. Martlet uses one thread."),
        live("num.io.threads", .int, "8", .atLeast(1), "In Kafka, the number of threads that process requests."),
        live("num.network.threads", .int, "3", .atLeast(1), "In Kafka, the number of network threads."),
        live("num.recovery.threads.per.data.dir", .int, "2", .atLeast(1), "In Kafka, the number of threads for log recovery at startup."),
        live("num.replica.fetchers", .int, "1", .atLeast(1), "In Kafka, the number of threads for replication."),
        start(
            "socket.receive.buffer.bytes", .int, "102400", .atLeast(-1),
            "In Kafka, the size of a socket's receive buffer, in bytes. Martlet leaves it to the operating system."),
        start(
            "socket.send.buffer.bytes", .int, "102400", .atLeast(-1),
            "In Kafka, the size of a socket's send buffer, in bytes. Martlet leaves it to the operating system."),
    ]

    private static let coordinators: [ConfigDefinition] = [
        start(
            "group.consumer.regex.refresh.interval.ms", .int, "600000", .atLeast(1),
            "In Kafka, how often regular expressions are resolved again. Martlet resolves them whenever topics or ACLs change."),
        start(
            "transaction.state.log.min.isr", .int, "2", .atLeast(1),
            "In Kafka, the minimum number of in-sync replicas of the transaction state topic."),
        start(
            "transaction.state.log.replication.factor", .short, "3", .atLeast(1),
            "In Kafka, the replication factor of the transaction state topic."
        ),
    ]
}
