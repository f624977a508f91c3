// The only file that compares a client's software name or client id (`scripts/check`).
//
// Applications rename their library, and proxies hide its name. So a client without traits gets the behaviour that is safe for every
// library, and a recognized name only selects a speed-up. There are three exceptions: `toleratesShortIntervals` also decides how a partial
// acknowledgement counts, a Sarama member in a mixed group needs its default client id for the longer wait after a failover, and Martlet's
// mirror needs `copiesLeaderEpochs`.

/// What a client library is known to tolerate.
package struct ClientTraits: OptionSet, Sendable {
    package let rawValue: UInt16

    package init(rawValue: UInt16) { self.rawValue = rawValue }

    /// Classic heartbeats are held open. Commits, joins and leaves do not wait for them, and a member uses one connection.
    package static var toleratesHeldHeartbeats: Self { Self(rawValue: 1 << 0) }
    /// The same for static members, which close without leaving.
    package static var toleratesHeldStaticHeartbeats: Self { Self(rawValue: 1 << 1) }
    /// Members of the newer group protocols get short intervals and held heartbeats. Others may time out after one interval.
    /// At that pace, the next assignment often overtakes an acknowledgement, so these members must confirm every revocation.
    package static var toleratesShortIntervals: Self { Self(rawValue: 1 << 2) }
    /// Classic members find a new coordinator without rejoining, so they need no relay.
    package static var membersFollowCoordinator: Self { Self(rawValue: 1 << 3) }
    /// Members find a new coordinator within their session timeout, so their group need not wait longer (``ReconnectionWait``).
    package static var reconnectsPromptly: Self { Self(rawValue: 1 << 4) }
    /// Other calls are retried on the new coordinator or leader, so they need no relay either. The admin client of kafka-python keeps a
    /// coordinator for its whole life, that of aiokafka repeats no request, and franz-go does not repeat OffsetDelete.
    package static var retriesElsewhere: Self { Self(rawValue: 1 << 5) }
    /// Metadata omits an unresponsive node sooner than Kafka does. librdkafka would discard that broker but keep it in its cache of
    /// coordinators, and transactional producers and admin clients would hang (confluentinc/librdkafka#5511).
    package static var toleratesEarlyUnlisting: Self { Self(rawValue: 1 << 6) }
    /// Metadata omits a stopped node at once, as after Kafka's controlled shutdown.
    package static var skipsStoppedNodes: Self { Self(rawValue: 1 << 7) }
    /// Two nodes may list the same transaction, so no node waits for a paused one. kafka-python and Sarama keep the duplicates.
    package static var toleratesDuplicateListings: Self { Self(rawValue: 1 << 8) }
    /// A new connection with the same client id does not show that a member is alive, so its group need not wait for it.
    package static var connectsAllTheTime: Self { Self(rawValue: 1 << 9) }
    /// The end of the client's stream means that it has gone.
    package static var neverHalfCloses: Self { Self(rawValue: 1 << 10) }
    /// ApiVersions lists Martlet's private API, even on a node that is cut off.
    package static var knowsMartletAdmin: Self { Self(rawValue: 1 << 11) }
    /// A single-address listener lists no spare brokers, each of which costs a connection when the client lists groups.
    package static var toleratesOneBroker: Self { Self(rawValue: 1 << 12) }
    /// A member's connection stays open after a commit for an unknown topic id. Java would repeat that commit for minutes.
    package static var dropsStaleCommits: Self { Self(rawValue: 1 << 13) }
    /// A single-address listener hides no election from the client, as it does from consumers.
    package static var copiesLeaderEpochs: Self { Self(rawValue: 1 << 14) }
    /// Members repeat an OffsetFetch on the new coordinator. librdkafka's do not, so they get another error, which they retry.
    package static var retriesOffsetFetch: Self { Self(rawValue: 1 << 15) }
}

extension ClientTraits {
    /// A pattern may begin or end with `*`.
    private struct Row {
        /// Patterns of the software name in ApiVersions (KIP-511).
        var names: [String] = []
        /// Patterns of the default client id, for a client that sends no name.
        var clientIDs: [String] = []
        var exceptClientID: String?
        /// The oldest version with these traits.
        var since: [Int] = []
        /// The oldest version without them.
        var before = [Int.max]
        var traits: ClientTraits
    }

    private static var following: Self { [.membersFollowCoordinator, .reconnectsPromptly] }
    private static var held: Self { [.toleratesHeldHeartbeats, .toleratesHeldStaticHeartbeats] }
    private static var notLibrdkafka: Self { [.retriesOffsetFetch, .toleratesEarlyUnlisting, .neverHalfCloses, .toleratesOneBroker] }

    /// A client has the traits of all rows that match. `Tests/client-traits.txt` names the test that proves each of them.
    private static let table: [Row] = [
        // Java's tools retry every listed node until their timeout, and join the nodes' lists without removing duplicates.
        Row(
            names: ["apache-kafka-java"],
            traits: [following, notLibrdkafka, .retriesElsewhere, .toleratesShortIntervals, .skipsStoppedNodes]),
        // Java awaits the heartbeat response if it closes without leaving, as static members and Kafka Streams do.
        Row(names: ["apache-kafka-java"], exceptClientID: "*-StreamThread-*", since: [2, 6, 1], traits: .toleratesHeldHeartbeats),
        // librdkafka's members follow their coordinator, although its other calls do not. It cannot list transactions.
        Row(
            names: ["*rdkafka", "confluent-kafka-*"], clientIDs: ["rdkafka*"],
            traits: [following, .toleratesDuplicateListings, .neverHalfCloses, .dropsStaleCommits]),
        // confluent-kafka-python uses librdkafka's version numbers. The other wrappers are not tested.
        Row(names: ["librdkafka", "confluent-kafka-python"], since: [2, 0, 2], traits: held),
        // From 2.15 on, librdkafka discards all brokers when each has lost its connection.
        Row(names: ["*rdkafka", "confluent-kafka-*"], before: [2, 15], traits: .toleratesOneBroker),
        // Their members refresh the coordinator after any error. `kgo` is franz-go, which may send its name only on its first connection.
        Row(
            names: ["kgo", "kafka-python", "aiokafka"], clientIDs: ["kgo", "kafka-python-*", "aiokafka-*"],
            traits: [following, notLibrdkafka, .dropsStaleCommits]),
        // franz-go lists transactions by their ids, and aiokafka cannot list them.
        Row(names: ["kgo", "aiokafka"], clientIDs: ["kgo", "aiokafka-*"], traits: .toleratesDuplicateListings),
        // Older versions of the Python libraries are not tested with held heartbeats.
        Row(names: ["kafka-python"], since: [3, 0, 12], traits: held),
        Row(clientIDs: ["aiokafka-*"], since: [0, 14, 0], traits: held),
        // Sarama's members rejoin after NOT_COORDINATOR. One with nothing to commit retries its coordinator while that is listed.
        Row(names: ["sarama"], clientIDs: ["sarama"], traits: [notLibrdkafka, .skipsStoppedNodes]),
        // kafka-go's members rejoin too, on new connections. Its clients on one machine share an id.
        Row(clientIDs: ["*(github.com/segmentio/kafka-go)"], traits: [notLibrdkafka, .reconnectsPromptly, .connectsAllTheTime]),
        // KafkaJS's members rejoin too.
        Row(clientIDs: ["kafkajs"], traits: notLibrdkafka),
        // Martlet's commands, library and mirror.
        Row(
            names: ["martlet*"],
            traits: [
                following, notLibrdkafka, .retriesElsewhere, .toleratesShortIntervals, .toleratesDuplicateListings, .knowsMartletAdmin,
                .dropsStaleCommits,
            ]),
        Row(names: ["martlet-mirror"], clientIDs: ["martlet-mirror*"], traits: .copiesLeaderEpochs),
    ]

    /// - Parameter software: nil if the client has sent no name.
    package init(software: (name: String, version: String)?, clientID: String) {
        self = []
        // A wrapper appends librdkafka's version to its own, as in `1.9.0-librdkafka-2.16.0`.
        let version = Self.numbers(in: (software?.version ?? clientID).split(separator: "rdkafka-").last ?? "")
        for row in Self.table where !version.lexicographicallyPrecedes(row.since) && version.lexicographicallyPrecedes(row.before) {
            let isMatch = software.map { row.names.contains(where: $0.name.fits) } ?? row.clientIDs.contains(where: clientID.fits)
            if isMatch, row.exceptClientID.map(clientID.fits) != true { formUnion(row.traits) }
        }
    }

    /// Whether this is the default client id of a library that lacks ``reconnectsPromptly``.
    static func reconnectsLate(clientID: String) -> Bool {
        let traits = ClientTraits(software: nil, clientID: clientID)
        return !traits.isEmpty && !traits.contains(.reconnectsPromptly)
    }

    /// Parses `v2.5.0-RC1` as [2, 5, 0].
    private static func numbers(in text: Substring) -> [Int] {
        text.drop { !$0.isNumber }.prefix { $0.isNumber || $0 == "." }.split(separator: ".").map { Int($0) ?? 0 }
    }
}

/// What a client id says about its sender. It only labels entries of the audit log and the offset history, and helps a mirror to find
/// Kafka Streams applications.
package enum ClientRole: Sendable {
    /// Java's `Admin` with its default id, Kafka Connect's, or Martlet's client.
    case tool
    /// Web UIs have "admin" in their ids, but so may an application.
    case likelyTool
    case application

    package init(clientID: String) {
        if clientID.contains("adminclient") || clientID.hasPrefix("martlet") {
            self = .tool
        } else {
            self = clientID.contains("admin") || clientID.contains("Admin") ? .likelyTool : .application
        }
    }

    static func isConsole(_ clientID: String) -> Bool { clientID == "martlet-console" }

    package static func isStreamsThread(_ clientID: String) -> Bool { clientID.fits("*-StreamThread-*") }

    /// Whether each commit of the client is a reset.
    static func onlyResets(_ clientID: String) -> Bool { clientID.utf8.starts(with: "adminclient-".utf8) || isConsole(clientID) }

    /// Martlet's commands share their id with the consumers of its library, and need no exemption: each run has a new connection.
    package static func mayResetRepeatedly(_ clientID: String) -> Bool {
        clientID.hasPrefix("martlet") ? isConsole(clientID) : ClientRole(clientID: clientID) != .application
    }
}

extension String {
    fileprivate func fits(_ pattern: String) -> Bool {
        switch (pattern.hasPrefix("*"), pattern.hasSuffix("*")) {
        case (true, true): contains(pattern.dropFirst().dropLast())
        case (true, false): hasSuffix(String(pattern.dropFirst()))
        case (false, true): hasPrefix(String(pattern.dropLast()))
        case (false, false): self == pattern
        }
    }
}
