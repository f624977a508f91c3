import Authentication
package import Authorization
import Environment
import KafkaProtocol

// The broker settings that have an effect. `scripts/generate/setting-tables` lists each key in the section of its MARK.

extension BrokerConfigs {
    // MARK: Node identity and listeners

    package static let nodeID = start(
        "node.id", .int, "1", .atLeast(0), "The id of this node. It must be unique in the cluster and never change.")
    package static let brokerID = start("broker.id", .int, "-1", "The older name of node.id.")
    package static let brokerRack = start("broker.rack", .string, nil, "The rack or zone of this node. Replicas are spread across racks.")
    package static let replicaSelectorClass = start(
        "replica.selector.class", .string, nil, .oneOf(selectors.map { "org.apache.kafka.common.replica.\($0)" }),
        "Which replica consumers fetch from. With RackAwareReplicaSelector, a consumer that sets client.rack fetches from a replica in that rack. Otherwise all consumers fetch from leaders."
    )
    package static let listeners = start(
        "listeners", .list, "\(NodeDefaults.listenerName)://\(NodeDefaults.clientAddress)", .notEmpty,
        "The addresses on which this node listens for clients, as NAME://HOST:PORT.")
    package static let advertisedListeners = live(
        "advertised.listeners", .list, nil, .any,
        "The addresses that this node advertises to clients, as NAME://HOST:PORT. Defaults to its listeners.")
    package static let singleAddressListeners = start(
        "single.address.listeners", .list, nil,
        "The listeners on which every node serves every request, so that the whole cluster can be behind one address, such as a load balancer's."
    )
    package static let listenerSecurityProtocolMap = start(
        "listener.security.protocol.map", .string, "PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL",
        "The security protocol of each listener, as NAME:PROTOCOL. Required for listeners with names other than PLAINTEXT and SSL.")
    package static let proxyProtocolListeners = start(
        "proxy.protocol.listeners", .list, "",
        "The listeners on which every connection must begin with a PROXY protocol header, v1 or v2, that gives the client's address.")
    package static let proxyProtocolTrustedAddresses = start(
        "proxy.protocol.trusted.addresses", .list, "",
        "The addresses and ranges, such as 10.0.0.0/8, of the proxies that may connect to proxy.protocol.listeners, or * for all. "
            + "A node with authentication or ACLs requires it.")
    package static let logDir = start("log.dir", .string, nil, "The data directory of this node.")
    /// Kafka's type is a list, but the value is read as one path, which may contain a comma.
    package static let logDirs = start(
        "log.dirs", ConfigType<String>(.list, unset: "") { $0 }, nil, "The data directory of this node. Only one directory is supported.")
    package static let nodeState = key(
        "node.state", ConfigType<NodeState>(.string) { NodeState(rawValue: $0) }, NodeState.active.rawValue,
        .oneOf(NodeState.allCases.map(\.rawValue)),
        .ofNode,
        "The state that the cluster assigns to this node: active; drained (it leads nothing); or leaving (it is being decommissioned, and its replicas move to other nodes)."
    )
    package static let nodeAllowLowerFaultTolerance = key(
        "node.allow.lower.fault.tolerance", .boolean, "false", .any, .ofNode,
        "Whether this node may be decommissioned although the cluster then survives fewer node failures. Set together with node.state=leaving, as martlet cluster remove-node --allow-lower-fault-tolerance does."
    )

    // MARK: TLS

    package static let sslKeystoreLocation = start(
        "ssl.keystore.location", .string, nil, "A PEM file or Java store with this node's certificate and private key.")
    package static let sslTruststoreLocation = start(
        "ssl.truststore.location", .string, nil, "A PEM file or Java store with the CAs that are trusted to issue client certificates.")
    package static let sslKeystorePassword = start("ssl.keystore.password", .password, nil, "The password of the key store.")
    package static let sslTruststorePassword = start("ssl.truststore.password", .password, nil, "The password of the trust store.")
    package static let sslKeyPassword = start("ssl.key.password", .password, nil, "The password of the encrypted private key.")
    package static let sslClientAuth = start(
        "ssl.client.auth", .string, "none", .oneOf(["none", "requested", "required"]),
        "Whether clients must present a certificate. A certificate that is presented must be valid.")
    package static let sslEnabledProtocols = start(
        "ssl.enabled.protocols", .list, "TLSv1.2,TLSv1.3", .listOf(["TLSv1.2", "TLSv1.3", "TLSv1.1", "TLSv1", "SSLv3", "SSLv2Hello"]),
        "The enabled TLS versions. Versions before TLSv1.2 may be listed, but are never enabled.")
    package static let sslCipherSuites = start(
        "ssl.cipher.suites", .list, nil,
        "The enabled cipher suites. A TLS version without one is disabled.")
    package static let sslPrincipalMappingRules = start(
        "ssl.principal.mapping.rules", .string, "DEFAULT",
        "Rules that map a client certificate to a principal: DEFAULT, or RULE:PATTERN/REPLACEMENT/ optionally followed by L or U.")
    package static let sslKeystoreType = start(
        "ssl.keystore.type", .string, "PEM", "PEM, PKCS12 or JKS. The node detects the format from the file.")
    package static let sslTruststoreType = start(
        "ssl.truststore.type", .string, "PEM", "PEM, PKCS12 or JKS. The node detects the format from the file.")

    // MARK: Authentication

    package static let saslEnabledMechanisms = start(
        "sasl.enabled.mechanisms", .list, "SCRAM-SHA-512,SCRAM-SHA-256",
        "The SASL mechanisms enabled on SASL_PLAINTEXT and SASL_SSL listeners: SCRAM-SHA-512, SCRAM-SHA-256, OAUTHBEARER, PLAIN.")
    package static let connectionsMaxReauth = start(
        "connections.max.reauth.ms", .milliseconds(.long), "0", .atLeast(0),
        "How long a SASL session lasts. The client must then re-authenticate, or its connection is closed. 0: as long as the connection.")
    package static let connectionFailedAuthenticationDelay = start(
        "connection.failed.authentication.delay.ms", .milliseconds(.int), "100", .atLeast(0),
        "How long the response to a failed authentication is delayed, to slow down password guessing.")
    package static let saslServerMaxReceiveSize = start(
        "sasl.server.max.receive.size", .int, "524288", .atLeast(1), "The maximum size of a request before authentication, in bytes.")
    package static let saslOAuthBearerJWKSEndpointURL = start(
        "sasl.oauthbearer.jwks.endpoint.url", .string, nil,
        "The URL at which the provider of OAUTHBEARER tokens publishes its keys (JWKS): https://..., or file:///... for a file.")
    package static let saslOAuthBearerJWKSEndpointTokenFile = start(
        "sasl.oauthbearer.jwks.endpoint.token.file", .string, nil,
        "A file with a bearer token that is sent with each request for the provider's keys (JWKS). It is read again for every request.")
    package static let saslOAuthBearerJWKSEndpointRefresh = start(
        "sasl.oauthbearer.jwks.endpoint.refresh.ms", .milliseconds(.long), "3600000", .atLeast(1),
        "How often the provider's keys (JWKS) are reloaded.")
    package static let saslOAuthBearerJWKSEndpointRetryBackoff = start(
        "sasl.oauthbearer.jwks.endpoint.retry.backoff.ms", .milliseconds(.long), "100", .atLeast(1),
        "How long to wait before the first retry when loading the provider's keys (JWKS) fails.")
    package static let saslOAuthBearerJWKSEndpointRetryBackoffMax = start(
        "sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms", .milliseconds(.long), "10000", .atLeast(1),
        "The longest wait between two attempts to load the provider's keys (JWKS).")
    package static let saslOAuthBearerExpectedAudience = start(
        "sasl.oauthbearer.expected.audience", .list, nil,
        "The accepted audiences (aud): a token must name one of them. Not set: tokens that name any audience are rejected.")
    package static let saslOAuthBearerExpectedIssuer = start(
        "sasl.oauthbearer.expected.issuer", .string, nil,
        "The issuer (iss) that a token must name. Not set: any token signed with one of the provider's keys is accepted.")
    package static let saslOAuthBearerExpectedScope = start(
        "sasl.oauthbearer.expected.scope", .string, "", "The scopes that a token must have, separated by spaces.")
    package static let saslOAuthBearerClockSkew = start(
        "sasl.oauthbearer.clock.skew.seconds", .seconds, "\(tokenRules.clockSkew.components.seconds)", .atLeast(0),
        "How far the provider's clock may differ from this node's clock.")
    package static let saslOAuthBearerSubClaimName = start(
        "sasl.oauthbearer.sub.claim.name", .string, tokenRules.subjectClaim, .notEmpty, "The claim that holds the user name in a token.")
    package static let saslOAuthBearerScopeClaimName = start(
        "sasl.oauthbearer.scope.claim.name", .string, tokenRules.scopeClaim, .notEmpty, "The claim that holds the scopes in a token.")
    package static let delegationTokenSecretKey = start(
        "delegation.token.secret.key", .password, nil,
        "The secret from which the passwords of delegation tokens are derived. It must be the same on all nodes. Not set: delegation tokens are disabled."
    )
    package static let delegationTokenMaxLifetimeMilliseconds = start(
        "delegation.token.max.lifetime.ms", .long, "604800000", .atLeast(1),
        "The maximum lifetime of a delegation token, however often it is renewed.")
    package static let delegationTokenExpiryTimeMilliseconds = start(
        "delegation.token.expiry.time.ms", .long, "86400000", .atLeast(1), "How long a delegation token is valid unless it is renewed.")

    // MARK: Authorization

    package static let authorizerClassName = start(
        "authorizer.class.name", .string, "",
        "Set to org.apache.kafka.metadata.authorizer.StandardAuthorizer to enable authorization: clients may do only what ACLs allow. Not set: every client may do everything."
    )
    package static let superUsers = start(
        "super.users", .string, "", "Principals that may do everything, as User:NAME, separated by semicolons.")
    package static let allowEveryoneIfNoACLFound = start(
        "allow.everyone.if.no.acl.found", .boolean, "false", .any, "Whether to allow access to resources that have no ACL.")
    package static let authorizerTrial = start(
        "authorizer.trial", .boolean, "false", .any,
        "Whether authorization runs as a dry run: nothing is denied, and martlet acls refused lists what would be denied.")
    package static let securityDowngradeEnable = key(
        "security.downgrade.enable", .boolean, "false", .any, .ofCluster, isListedOnlyWhenSet: true,
        "Whether nodes serve clients although they do not enforce the cluster's ACLs, or have a listener with a weaker protocol. Set it before the rolling restart that turns ACLs off. The cluster resets it when all nodes agree again."
    )
    package static let mirrorOpenAccessLinks = key(
        "mirror.open.access.links", .list, "", .any, .ofCluster, isListedOnlyWhenSet: true,
        "The mirror links whose topics may be open to clients that their source denies. Without this consent, martlet mirror create refuses such a link, and an existing one is reported."
    )
    package static let quotaWindowNum = start(
        "quota.window.num", .int, "11", .within(1, 3600),
        "The number of quota windows. An idle client may burst up to (quota.window.num - 1) * quota.window.size.seconds seconds of its quota."
    )
    package static let quotaWindowSize = start(
        "quota.window.size.seconds", .seconds, "1", .within(1, 3600), "The length of one quota window, in seconds.")

    // MARK: Topics

    package static let autoCreateTopicsEnable = live(
        "auto.create.topics.enable", .boolean, "true", .any,
        "Whether a topic is created automatically when a client requests one that does not exist.")
    package static let numPartitions = live("num.partitions", .int32, "1", .atLeast(1), "The default number of partitions of a new topic.")
    package static let defaultReplicationFactor = live(
        "default.replication.factor", .optionalInt, nil, .within(1, 32767),
        "The default replication factor of a new topic. Not set: 3, or the number of nodes if there are fewer.")
    package static let deleteTopicEnable = live("delete.topic.enable", .boolean, "true", .any, "Whether topics may be deleted.")
    package static let logCleanerBackoff = live(
        "log.cleaner.backoff.ms", .milliseconds(.long), "15000", .atLeast(0),
        "How long to wait before checking again when there is no log to compact.")
    package static let logCleanerDedupeBufferSize = live(
        "log.cleaner.dedupe.buffer.size", .long, "134217728", .atLeast(1 << 20),
        "Bytes of memory for the keys of the log that is being compacted, about 50 per key. A log with more keys is compacted in several passes."
    )
    package static let logCleanerEnable = start("log.cleaner.enable", .boolean, "true", .any, "Whether logs are compacted.")
    package static let logRetentionCheckInterval = start(
        "log.retention.check.interval.ms", .milliseconds(.long), milliseconds(limits.recordLog.retentionInterval), .atLeast(1),
        "How often to check for segments that exceed retention. The check runs every ten seconds while the disk is nearly full.")

    // MARK: Replication

    package static let autoLeaderRebalanceEnable = live(
        "auto.leader.rebalance.enable", .boolean, "true", .any,
        "Whether leaderships return to their preferred leaders automatically. If not, they return only on an ElectLeaders request.")
    package static let autoBalanceMode = live(
        "auto.balance.mode", ConfigType<BalanceMode?>(.string, unset: .some(nil)) { BalanceMode(rawValue: $0).map(Optional.some) }, nil,
        .oneOf(BalanceMode.allCases.map(\.rawValue)),
        "What the controller does by itself: off; heal (it replaces dead nodes until they return); or balance (it also spreads replicas, bytes, leaders and votes over all nodes). If not set, heal in a cluster that was bootstrapped with 0.6.0 or later, and otherwise off."
    )
    package static let cordonedLogDirs = live(
        "cordoned.log.dirs", .list, "", .any, "A node whose data directory is listed here, or *, keeps its replicas and gets no new ones.")
    package static let replicaLagTimeMax = start(
        "replica.lag.time.max.ms", .milliseconds(.long), milliseconds(RaftLimits().lagTimeMax),
        "How long a replica may lack a record and still be in sync. Writes never wait for it: they need only a majority of the replicas.")
    package static let leaderThrottledRate = key(
        "leader.replication.throttled.rate", .long, "\(Int64.max)", .atLeast(0), .dynamic, isListedOnlyWhenSet: true,
        "Bytes per second that a node's leader.replication.throttled.replicas send to replicas that are catching up.")
    package static let followerThrottledRate = key(
        "follower.replication.throttled.rate", .long, "\(Int64.max)", .atLeast(0), .dynamic, isListedOnlyWhenSet: true,
        "Bytes per second that a node's follower.replication.throttled.replicas fetch while they are catching up.")
    package static let catchUpRate = key(
        "limits.snapshots.bytes-per-second", .long, "\(SnapshotLimits().bytesPerSecond)", .atLeast(1), .dynamic, isListedOnlyWhenSet: true,
        "Bytes per second that a node fetches for all its replicas that are catching up, in addition to their write rate.")

    // MARK: Topic defaults

    // These are the defaults in coarser units. The others are derived from the topic settings.
    package static let logRetentionHours = start(
        "log.retention.hours", .int, "\(TopicSettingDefaults.retentionHours)",
        "Hours after which a segment is deleted. Applies if neither log.retention.ms nor log.retention.minutes is set.")
    package static let logRetentionMinutes = start(
        "log.retention.minutes", .optionalInt, nil, "Minutes after which a segment is deleted. Applies if log.retention.ms is not set.")
    package static let logRollHours = start(
        "log.roll.hours", .int, "\(TopicSettingDefaults.segmentHours)", .atLeast(1),
        "Hours after which a new segment is rolled. Applies if log.roll.ms is not set.")

    // MARK: Tiered storage

    package static let archiveID = key(
        "archive.id", .string, "", .any, .ofCluster, isListedOnlyWhenSet: true,
        "The id of the archive that the cluster owns. The controller sets it. A node whose prefix holds another archive, or none, writes nothing there. Delete it to begin a new archive."
    )
    package static let archiveTakeoverEpoch = key(
        "archive.takeover.epoch", .optionalInt, nil, .atLeast(0), .ofCluster, isListedOnlyWhenSet: true,
        "Set by `martlet archive reclaim`: the owner epoch after which this cluster continues the archive from its own state. 0 lets it claim an empty prefix. The controller then removes it."
    )
    package static let archiveRestore = key(
        "archive.restore", .string, "", .any, .ofCluster, isListedOnlyWhenSet: true,
        "Set by `martlet archive restore` until it has finished. Consumers of the restored topics wait for their offsets, and no topic is created automatically. Delete it to abandon the restore."
    )
    package static let archiveUsersEnable = key(
        "archive.users.enable", .boolean, "true", .any, .dynamic, isListedOnlyWhenSet: true,
        "Whether the archive's manifest has the users' SCRAM credentials, so that a restore can recreate them. They are salted hashes, but whoever can read them can test guesses of the passwords."
    )

    // MARK: Connections and requests

    package static let maxConnections = live(
        "max.connections", .int, "\(limits.connections.connectionsMax)", .atLeast(1),
        "The maximum number of client connections to a node. At the limit, new connections are closed.")
    package static let maxConnectionsPerIP = live(
        "max.connections.per.ip", .int, "\(limits.connections.connectionsPerAddressMax)", .atLeast(0),
        "The maximum number of connections from one address to a node. At the limit, new connections are closed. With 0, only the addresses in max.connections.per.ip.overrides can connect."
    )
    package static let maxConnectionsPerIPOverrides = live(
        "max.connections.per.ip.overrides", .string, "", .addressCounts,
        "Connection limits for single addresses or host names, which override max.connections.per.ip.")
    package static let connectionsMaxIdle = start(
        "connections.max.idle.ms", .milliseconds(.long), milliseconds(limits.connections.idleMax), .either(-1, orWithin: 1, .max),
        "A connection that sends no request for this long is closed. -1: idle connections stay open.")
    package static let socketRequestMaxBytes = start(
        "socket.request.max.bytes", .int, "\(limits.connections.frameBytesMax)", .atLeast(1),
        "The maximum size of a request, in bytes. A larger request closes its connection.")
    package static let fetchMaxBytes = start(
        "fetch.max.bytes", .int, "\(limits.fetchBytesMax)", .atLeast(1024),
        "The maximum bytes of records in a fetch response. A single batch that is larger is still returned in full.")
    package static let maxIncrementalFetchSessionCacheSlots = start(
        "max.incremental.fetch.session.cache.slots", .int, "\(limits.fetchSessionsMax)", .atLeast(0),
        "The maximum number of incremental fetch sessions. Further clients must list all their partitions in each fetch.")
    package static let maxRequestPartitionSizeLimit = start(
        "max.request.partition.size.limit", .int, "\(limits.metadata.describedPartitionsMax)", .atLeast(1),
        "The maximum number of partitions in one DescribeTopicPartitions response. Clients request the rest in further pages.")

    // MARK: Producers and transactions

    package static let producerIDExpiration = live(
        "producer.id.expiration.ms", .milliseconds(.int), "86400000", .atLeast(1),
        "How long the sequence numbers of an idle producer are retained.")
    package static let transactionMaxTimeoutMilliseconds = live(
        "transaction.max.timeout.ms", .int32, "900000", .atLeast(1),
        "The maximum transaction timeout that a producer may request. A transaction that is open for longer than its timeout is aborted.")
    package static let transactionalIDExpirationMilliseconds = live(
        "transactional.id.expiration.ms", .int, "604800000", .atLeast(1), "How long an unused transactional id is retained.")
    package static let transactionRemoveExpiredTransactionCleanupInterval = start(
        "transaction.remove.expired.transaction.cleanup.interval.ms", .milliseconds(.int), "3600000", .atLeast(1),
        "How often to check for expired transactional ids.")

    // MARK: Consumer groups and offsets

    package static let groupMinSessionTimeoutMilliseconds = live(
        "group.min.session.timeout.ms", .int32, "6000", .atLeast(0), "The minimum session timeout that a member may request.")
    package static let groupMaxSessionTimeoutMilliseconds = live(
        "group.max.session.timeout.ms", .int32, "1800000", .atLeast(1), "The maximum session timeout that a member may request.")
    package static let groupMaxSize = live(
        "group.max.size", .int32, "2147483647", .atLeast(1), "The maximum number of members in a group. Further members are rejected.")
    package static let groupInitialRebalanceDelay = start(
        "group.initial.rebalance.delay.ms", .milliseconds(.int), "100", .atLeast(0),
        "How long an empty classic group waits for further members after each join, up to the rebalance timeout. Kafka's default is 3000.")
    package static let groupResetOperation = live(
        "group.reset.operation", ConfigType<AccessOperation>(.string) { AccessOperation(name: $0) }, "read", .oneOf(["read", "delete"]),
        "The ACL operation on a group that a client needs to change the group's offsets without being a member: read (as in Kafka; consumers need it anyway) or delete."
    )
    package static let offsetMetadataMaxBytes = live(
        "offset.metadata.max.bytes", .int, "4096", .atLeast(0), "The maximum length of the metadata of a committed offset, in characters.")
    package static let offsetsRetention = live(
        "offsets.retention.minutes", .minutes, "10080", .atLeast(1), "How long the committed offsets of an empty group are retained.")
    package static let offsetsRetentionCheckInterval = live(
        "offsets.retention.check.interval.ms", .milliseconds(.long), "600000", .atLeast(1), "How often to check for expired offsets.")
    package static let offsetsHistoryRetention = live(
        "offsets.history.retention.minutes", .minutes, "10080", .atLeast(0),
        "How long the history of a group's committed offsets is retained, also after the group is deleted. 0 turns the history off.")
    package static let offsetsTopicEnable = live(
        "offsets.topic.enable", .boolean, "false", .any,
        "Whether the cluster copies committed offsets and group members into the read-only topic __consumer_offsets, for tools such as Burrow. Turning it off deletes the topic. The cluster-wide value decides; without one, true on any node does."
    )

    // MARK: The consumer group protocol (KIP-848)

    package static let groupCoordinatorRebalanceProtocols = start(
        "group.coordinator.rebalance.protocols", .list, "classic,consumer,streams", .listOf(["classic", "consumer", "streams", "share"]),
        "The enabled rebalance protocols. Clients need consumer for group.protocol=consumer (KIP-848), and streams for group.protocol=streams (KIP-1071). classic and share are always enabled."
    )
    package static let groupConsumerAssignors = start(
        "group.consumer.assignors", .list, "uniform,range,roundrobin",
        "The server-side assignors that members of the consumer protocol may choose. The first is the default. Kafka's class names for uniform and range are accepted; other names are ignored."
    )
    package static let groupConsumerHeartbeatInterval = BoundedKey(
        "consumer.heartbeat.interval.ms", 5000, 5000...15000,
        ofGroup: "The heartbeat interval of this consumer group's members.",
        ofBroker: "The heartbeat interval of members of the consumer protocol. Clients whose heartbeats are held open get a shorter one.")
    package static let groupConsumerSessionTimeout = BoundedKey(
        "consumer.session.timeout.ms", 45000, 45000...60000,
        ofGroup: "The session timeout of this consumer group's members.",
        ofBroker: "The session timeout of members of the consumer protocol.")
    package static let groupConsumerAssignmentInterval = BoundedKey(
        "consumer.assignment.interval.ms", 0, 0...15000, update: .dynamic,
        ofGroup: "The minimum time between two target assignments of this consumer group.",
        ofBroker: "The minimum time between two target assignments of a group of the consumer protocol (KIP-1263). Kafka's default is 1000."
    )
    package static let groupConsumerMaxSize = start(
        "group.consumer.max.size", .int32, "2147483647", .atLeast(1),
        "The maximum number of members in a group of the consumer protocol. Further members are rejected.")
    package static let groupConsumerMigrationPolicy = start(
        "group.consumer.migration.policy", .string, "bidirectional",
        .oneOf(["bidirectional", "upgrade", "downgrade", "disabled", "BIDIRECTIONAL", "UPGRADE", "DOWNGRADE", "DISABLED"]),
        "In which direction a group with members may change its protocol: from classic to consumer (upgrade), back (downgrade), both or neither. An empty group may always change."
    )

    // MARK: Helpers

    /// Modules below this one own the defaults of their limits and rules. The keys take them from there.
    private static let limits = Limits()
    private static let tokenRules = ProviderTokens.Rules()
    private static let selectors = ["LeaderSelector", "RackAwareReplicaSelector"]

    /// Kafka writes "no limit" as -1.
    private static func milliseconds(_ duration: Duration?) -> String { duration.map { "\($0.nanosecondsSaturating / 1_000_000)" } ?? "-1" }

    private static func start<Value>(_ name: String, _ type: ConfigType<Value>, _ value: String?, _ documentation: String) -> BrokerKey<
        Value
    > {
        key(name, type, value, .any, .atStart, documentation)
    }

    private static func start<Value>(
        _ name: String, _ type: ConfigType<Value>, _ value: String?, _ rule: ConfigRule, _ documentation: String
    ) -> BrokerKey<Value> {
        key(name, type, value, rule, .atStart, documentation)
    }

    private static func live<Value>(
        _ name: String, _ type: ConfigType<Value>, _ value: String?, _ rule: ConfigRule, _ documentation: String
    ) -> BrokerKey<Value> {
        key(name, type, value, rule, .dynamic, documentation)
    }

    static func key<Value>(
        _ name: String, _ type: ConfigType<Value>, _ value: String?, _ rule: ConfigRule, _ update: ConfigDefinition.Update,
        isListedOnlyWhenSet: Bool = false, _ documentation: String
    ) -> BrokerKey<Value> {
        var config = ConfigDefinition(name, type.kind, value, rule, .honoured, update, documentation)
        config.isListedOnlyWhenSet = isListedOnlyWhenSet
        return BrokerKey<Value>(config, config, type)
    }
}
