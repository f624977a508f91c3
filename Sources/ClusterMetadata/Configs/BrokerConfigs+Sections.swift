extension BrokerConfigs {
    /// Every setting of a node, in the order in which people read of them.
    public static let sections: [Section] = [
        Section(title: "Node identity and listeners", configs: identity),
        Section(title: "TLS", configs: security),
        Section(title: "Authentication", configs: logins),
        Section(title: "Authorization", configs: rights),
        Section(title: "Topics", configs: topics),
        Section(title: "Topic defaults", configs: topicDefaults + coarser),
        Section(title: "Connections and requests", configs: connections),
        Section(title: "Producers and transactions", configs: producers),
        Section(title: "Consumer groups and offsets", configs: groups),
        Section(title: "Without effect", configs: stored),
    ]

    private static func start(
        _ name: String, _ kind: ConfigKind, _ value: String?, _ rule: ConfigRule, _ documentation: String
    ) -> ConfigDefinition {
        ConfigDefinition(name, kind, value, rule, .honoured, .atStart, documentation)
    }

    private static func start(_ name: String, _ kind: ConfigKind, _ value: String?, _ documentation: String) -> ConfigDefinition {
        start(name, kind, value, .any, documentation)
    }

    private static func live(
        _ name: String, _ kind: ConfigKind, _ value: String?, _ rule: ConfigRule, _ documentation: String
    ) -> ConfigDefinition {
        ConfigDefinition(name, kind, value, rule, .honoured, .dynamic, documentation)
    }

    private static let selectors = ["LeaderSelector", "RackAwareReplicaSelector"]

    private static let identity: [ConfigDefinition] = [
        start("node.id", .int, "1", .atLeast(0), "The id of this node. It must be unique in the cluster and never change."),
        start("broker.id", .int, "-1", "The older name of node.id."),
        start("broker.rack", .string, nil, "The rack or zone of this node. Replicas are spread across racks."),
        start(
            "replica.selector.class", .string, nil, .oneOf(selectors.map { "org.apache.kafka.common.replica.\($0)" }),
            "Which replica consumers fetch from. With RackAwareReplicaSelector, a consumer that sets client.rack fetches from a replica in that rack. Otherwise all consumers fetch from leaders."
        ),
        start(
            "listeners", .list, "PLAINTEXT://127.0.0.1:9092", .notEmpty,
            "The addresses on which this node listens for clients, as NAME://HOST:PORT."),
        start(
            "advertised.listeners", .list, nil,
            "The addresses that this node advertises to clients, as NAME://HOST:PORT. Defaults to its listeners."),
        start(
            "listener.security.protocol.map", .string, "PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL",
            "The security protocol of each listener, as NAME:PROTOCOL. Required for listeners with names other than PLAINTEXT and SSL."),
        start("log.dir", .string, nil, "The data directory of this node."),
        start("log.dirs", .list, nil, "The data directory of this node. Only one directory is supported."),
        ConfigDefinition(
            "node.state", .string, "active", .oneOf(NodeState.allCases.map(\.rawValue)), .honoured, .ofNode,
            "The state that the cluster assigns to this node: active; drained (it leads nothing); or leaving (it is being decommissioned, and its replicas move to other nodes)."
        ),
        ConfigDefinition(
            NodeRemoval.consentSetting, .boolean, "false", .any, .honoured, .ofNode,
            "Whether this node may be decommissioned although the cluster then survives fewer node failures. Set together with node.state=leaving, as martlet cluster remove-node --allow-lower-fault-tolerance does."
        ),
    ]

    private static let security: [ConfigDefinition] = [
        start("ssl.keystore.location", .string, nil, "A PEM file with this node's certificate and private key."),
        start("ssl.truststore.location", .string, nil, "A PEM file with the CAs that are trusted to issue client certificates."),
        start("ssl.key.password", .password, nil, "The password of the encrypted private key."),
        start(
            "ssl.client.auth", .string, "none", .oneOf(["none", "requested", "required"]),
            "Whether clients must present a certificate. A certificate that is presented must be valid."),
        start("ssl.enabled.protocols", .list, "TLSv1.2,TLSv1.3", .listOf(["TLSv1.2", "TLSv1.3"]), "The enabled TLS versions."),
        start(
            "ssl.cipher.suites", .list, nil,
            "The TLS 1.2 cipher suites that clients may choose. The three suites of TLS 1.3 are always enabled."),
        start(
            "ssl.principal.mapping.rules", .string, "DEFAULT",
            "Rules that map a client certificate to a principal: DEFAULT, or RULE:PATTERN/REPLACEMENT/ optionally followed by L or U."),
        start("ssl.keystore.type", .string, "PEM", .oneOf(["PEM"]), "The file format of ssl.keystore.location."),
        start("ssl.truststore.type", .string, "PEM", .oneOf(["PEM"]), "The file format of ssl.truststore.location."),
    ]

    private static let logins: [ConfigDefinition] = [
        start(
            "sasl.enabled.mechanisms", .list, "SCRAM-SHA-512,SCRAM-SHA-256",
            "The SASL mechanisms enabled on SASL_PLAINTEXT and SASL_SSL listeners: SCRAM-SHA-512, SCRAM-SHA-256, OAUTHBEARER, PLAIN."),
        start(
            "connections.max.reauth.ms", .long, "0", .atLeast(0),
            "How long a SASL session lasts. The client must then re-authenticate, or its connection is closed. 0: as long as the connection."
        ),
        start(
            "connection.failed.authentication.delay.ms", .int, "100", .atLeast(0),
            "How long the response to a failed authentication is delayed, to slow down password guessing."),
        start(
            "sasl.server.max.receive.size", .int, "524288", .atLeast(1), "The maximum size of a request before authentication, in bytes."),
        start(
            "sasl.oauthbearer.jwks.endpoint.url", .string, nil,
            "The URL at which the provider of OAUTHBEARER tokens publishes its keys (JWKS): https://..., or file:///... for a file."),
        start(
            "sasl.oauthbearer.jwks.endpoint.token.file", .string, nil,
            "A file with a bearer token that is sent with each request for the provider's keys (JWKS). It is read again for every request."),
        start(
            "sasl.oauthbearer.jwks.endpoint.refresh.ms", .long, "3600000", .atLeast(1), "How often the provider's keys (JWKS) are reloaded."
        ),
        start(
            "sasl.oauthbearer.jwks.endpoint.retry.backoff.ms", .long, "100", .atLeast(1),
            "How long to wait before the first retry when loading the provider's keys (JWKS) fails."),
        start(
            "sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms", .long, "10000", .atLeast(1),
            "The longest wait between two attempts to load the provider's keys (JWKS)."),
        start(
            "sasl.oauthbearer.expected.audience", .list, nil,
            "The accepted audiences (aud): a token must name one of them. Not set: tokens that name any audience are rejected."),
        start(
            "sasl.oauthbearer.expected.issuer", .string, nil,
            "The issuer (iss) that a token must name. Not set: any token signed with one of the provider's keys is accepted."),
        start("sasl.oauthbearer.expected.scope", .string, "", "The scopes that a token must have, separated by spaces."),
        start(
            "sasl.oauthbearer.clock.skew.seconds", .int, "30", .atLeast(0),
            "How far the provider's clock may differ from this node's clock."),
        start("sasl.oauthbearer.sub.claim.name", .string, "sub", .notEmpty, "The claim that holds the user name in a token."),
        start("sasl.oauthbearer.scope.claim.name", .string, "scope", .notEmpty, "The claim that holds the scopes in a token."),
        start(
            "delegation.token.secret.key", .password, nil,
            "The secret from which the passwords of delegation tokens are derived. It must be the same on all nodes. Not set: delegation tokens are disabled."
        ),
        start(
            "delegation.token.max.lifetime.ms", .long, "604800000", .atLeast(1),
            "The maximum lifetime of a delegation token, however often it is renewed."
        ),
        start(
            "delegation.token.expiry.time.ms", .long, "86400000", .atLeast(1), "How long a delegation token is valid unless it is renewed."),
    ]

    private static var securityDowngrade: ConfigDefinition {
        var definition = ConfigDefinition(
            ClusterSecurity.downgradeSetting, .boolean, "false", .any, .honoured, .ofCluster,
            "Whether nodes serve clients although they do not enforce the cluster's ACLs, or have a listener with a weaker protocol. Set it before the rolling restart that turns ACLs off. The cluster resets it when all nodes agree again."
        )
        definition.isToldOnlyWhenSet = true
        return definition
    }

    private static let rights: [ConfigDefinition] = [
        start(
            "authorizer.class.name", .string, "",
            "Set to org.apache.kafka.metadata.authorizer.StandardAuthorizer to enable authorization: clients may do only what ACLs allow. Not set: every client may do everything."
        ),
        start("super.users", .string, "", "Principals that may do everything, as User:NAME, separated by semicolons."),
        start("allow.everyone.if.no.acl.found", .boolean, "false", .any, "Whether to allow access to resources that have no ACL."),
        start(
            "authorizer.trial", .boolean, "false", .any,
            "Whether authorization runs as a dry run: nothing is denied, and martlet acls refused lists what would be denied."),
        securityDowngrade,
        start(
            "quota.window.num", .int, "11", .within(1, 3600),
            "The number of quota windows. An idle client may burst up to (quota.window.num - 1) * quota.window.size.seconds seconds of its quota."
        ),
        start("quota.window.size.seconds", .int, "1", .within(1, 3600), "The length of one quota window, in seconds."),
    ]

    private static let topics: [ConfigDefinition] = [
        live(
            "auto.create.topics.enable", .boolean, "true", .any,
            "Whether a topic is created automatically when a client requests one that does not exist."),
        live("num.partitions", .int, "1", .atLeast(1), "The default number of partitions of a new topic."),
        live(
            "default.replication.factor", .int, nil, .within(1, 32767),
            "The default replication factor of a new topic. Not set: 3, or the number of nodes if there are fewer."),
        live("delete.topic.enable", .boolean, "true", .any, "Whether topics may be deleted."),
        live(
            "log.cleaner.backoff.ms", .long, "15000", .atLeast(0), "How long to wait before checking again when there is no log to compact."
        ),
        live(
            "log.cleaner.dedupe.buffer.size", .long, "134217728", .atLeast(1 << 20),
            "Bytes of memory for the keys of the log that is being compacted, about 50 per key. A log with more keys is compacted in several passes."
        ),
        start("log.cleaner.enable", .boolean, "true", .any, "Whether logs are compacted."),
        start(
            "log.retention.check.interval.ms", .long, "300000", .atLeast(1),
            "How often to check for segments that exceed retention. The check runs every ten seconds while the disk is nearly full."),
    ]

    /// What topics' settings fall back to.
    private static let topicDefaults: [ConfigDefinition] = TopicConfigs.all.compactMap { topic in
        guard let name = topic.brokerName, topic.config.effect == .honoured else { return nil }
        return topicDefault(topic, name)
    }

    static func topicDefault(_ topic: TopicConfigs.Definition, _ name: String) -> ConfigDefinition {
        var definition = topic.config
        definition.name = name
        // Not set, the setting in coarser units counts, whose default is the topic's.
        if !topic.coarser.isEmpty || name == "log.flush.interval.ms" { definition.defaultValue = nil }
        if !topic.coarser.isEmpty {
            definition.documentation += " If not set, \(topic.coarser.map(\.name).joined(separator: ", or else ")) applies."
        }
        return definition
    }

    private static let coarser: [ConfigDefinition] = [
        start(
            "log.retention.hours", .int, "168",
            "Hours after which a segment is deleted. Applies if neither log.retention.ms nor log.retention.minutes is set."),
        start("log.retention.minutes", .int, nil, "Minutes after which a segment is deleted. Applies if log.retention.ms is not set."),
        start("log.roll.hours", .int, "168", .atLeast(1), "Hours after which a new segment is rolled. Applies if log.roll.ms is not set."),
    ]

    private static let connections: [ConfigDefinition] = [
        live(
            "max.connections", .int, "100000", .atLeast(1),
            "The maximum number of client connections to a node. At the limit, new connections are closed."),
        live(
            "max.connections.per.ip", .int, "100000", .atLeast(0),
            "The maximum number of connections from one address to a node. At the limit, new connections are closed. With 0, only the addresses in max.connections.per.ip.overrides can connect."
        ),
        live(
            "max.connections.per.ip.overrides", .string, "", .addressCounts,
            "Connection limits for single addresses, which override max.connections.per.ip."),
        start(
            "connections.max.idle.ms", .long, "600000", .either(-1, orWithin: 1, .max),
            "A connection that sends no request for this long is closed. -1: idle connections stay open."),
        start(
            "socket.request.max.bytes", .int, "104857600", .atLeast(1),
            "The maximum size of a request, in bytes. A larger request closes its connection."),
        start(
            "fetch.max.bytes", .int, "57671680", .atLeast(1024),
            "The maximum bytes of records in a fetch response. A single batch that is larger is still returned in full."),
        start(
            "max.incremental.fetch.session.cache.slots", .int, "1000", .atLeast(0),
            "The maximum number of incremental fetch sessions. Further clients must list all their partitions in each fetch."),
        start(
            "max.request.partition.size.limit", .int, "2000", .atLeast(1),
            "The maximum number of partitions in one DescribeTopicPartitions response. Clients request the rest in further pages."),
    ]

    private static let producers: [ConfigDefinition] = [
        live("producer.id.expiration.ms", .int, "86400000", .atLeast(1), "How long the sequence numbers of an idle producer are retained."),
        live(
            "transaction.max.timeout.ms", .int, "900000", .atLeast(1),
            "The maximum transaction timeout that a producer may request. A transaction that is open for longer than its timeout is aborted."
        ),
        live(
            "transactional.id.expiration.ms", .int, "604800000", .atLeast(1),
            "How long an unused transactional id is retained."),
    ]

    private static let groups: [ConfigDefinition] = [
        live("group.min.session.timeout.ms", .int, "6000", .atLeast(1), "The minimum session timeout that a member may request."),
        live("group.max.session.timeout.ms", .int, "1800000", .atLeast(1), "The maximum session timeout that a member may request."),
        live("group.max.size", .int, "2147483647", .atLeast(1), "The maximum number of members in a group. Further members are rejected."),
        live(
            "group.reset.operation", .string, "read", .oneOf(["read", "delete"]),
            "The ACL operation on a group that a client needs to change the group's offsets without being a member: read (as in Kafka; consumers need it anyway) or delete."
        ),
        live(
            "offset.metadata.max.bytes", .int, "4096", .atLeast(0),
            "The maximum length of the metadata of a committed offset, in characters."),
        live("offsets.retention.minutes", .int, "10080", .atLeast(1), "How long the committed offsets of an empty group are retained."),
        live("offsets.retention.check.interval.ms", .long, "600000", .atLeast(1), "How often to check for expired offsets."),
    ]
}
