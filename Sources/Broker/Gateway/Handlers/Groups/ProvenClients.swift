import GroupCoordinator

/// The client libraries that tolerate held heartbeats, as tested with the real libraries (`test_heartbeats.py`). Their
/// commits, joins and leaves never wait for a held heartbeat, and by default they do not time out. They use one connection for a member for
/// as long as it stays open.
///
/// A library is recognized by its name in ApiVersions v3 or later, or else by its default client id. Sarama and kafka-go are excluded,
/// because they await the heartbeat response before they leave or close. So are clients that await it in their record processing loop.
enum ProvenClients {
    /// The names from ApiVersions, each with its oldest tested version. confluent-kafka-python uses librdkafka's version numbers.
    private static let names: [String: [Int]] = [
        "librdkafka": [2, 0, 2],
        "confluent-kafka-python": [2, 0, 2],
        "kafka-python": [3, 0, 12],
        java: [2, 6, 1],
    ]

    /// Apache Kafka's own client. It closes at once if it leaves its group. If it closes without leaving, it awaits the heartbeat response.
    private static let java = "apache-kafka-java"

    /// For libraries that send no name: the prefix of the default client id, which is followed by the version.
    private static let clientIDs: [(prefix: String, least: [Int])] = [
        ("aiokafka-", [0, 14, 0])
    ]

    static func contain(_ software: ClientSoftware?, clientID: String?) -> Bool {
        if let software {
            guard let least = names[software.name] else { return false }
            // Kafka Streams threads close without leaving the group.
            if software.name == java, let clientID, clientID.contains("-StreamThread-") { return false }
            return !version(software.version[...]).lexicographicallyPrecedes(least)
        }
        guard let clientID, let (prefix, least) = clientIDs.first(where: { clientID.hasPrefix($0.prefix) }) else { return false }
        return !version(clientID.dropFirst(prefix.count)).lexicographicallyPrecedes(least)
    }

    /// The same question for ConsumerGroupHeartbeat.
    static func holding(of software: ClientSoftware?) -> HeartbeatHolding {
        guard let name = software?.name else { return .untested }
        if name == java || name == "martlet" { return .waits }
        return name == "librdkafka" || name.hasPrefix("confluent-kafka-") ? .timesOut : .untested
    }

    static func isJava(_ software: ClientSoftware?) -> Bool { software?.name == java }

    /// Also its wrappers for other languages, whether tested or not.
    static func isLibrdkafka(_ software: ClientSoftware?) -> Bool {
        software.map { $0.name.hasSuffix("rdkafka") || $0.name.hasPrefix("confluent-kafka-") } ?? false
    }

    /// Whether the client is known to find the new coordinator without rejoining. It is better served directly than by a relay,
    /// because only then does a closed connection show that it has died. `kgo` is franz-go.
    static func followsCoordinator(_ client: GroupClient, software: ClientSoftware?) -> Bool {
        if client.isProven || client.holding != .untested || isLibrdkafka(software) { return true }
        if let name = software?.name { return name == "kgo" || name == "kafka-python" }
        return ["kafka-python-", "aiokafka-", "rdkafka"].contains { client.clientID.hasPrefix($0) }
    }

    /// Whether the client is Sarama, or has nothing that tells it from an older Sarama, which sends no name.
    static func mayBeSarama(_ client: GroupClient, software: ClientSoftware?) -> Bool {
        if let software { return software.name == "sarama" }
        return !followsCoordinator(client, software: nil) && !connectsAllTheTime(clientID: client.clientID)
    }

    /// Whether this library's static members, which close without leaving, await the heartbeat response when they close.
    static func staticMembersAwaitHeartbeats(_ software: ClientSoftware?) -> Bool { isJava(software) }

    /// Whether the client id belongs to a library that opens new connections all the time. Its clients on one machine share an id, so a new
    /// connection does not prove that a given one is alive. It also never reuses a member id after losing its connections.
    static func connectsAllTheTime(clientID: String) -> Bool { clientID.hasSuffix("(github.com/segmentio/kafka-go)") }

    /// Parses `2.5.0-RC1` as [2, 5, 0].
    private static func version(_ text: Substring) -> [Int] {
        text.prefix { $0.isNumber || $0 == "." }.split(separator: ".").map { Int($0) ?? 0 }
    }
}
