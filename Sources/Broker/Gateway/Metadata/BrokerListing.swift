package import Environment

/// Which brokers a client must find in Metadata responses.
///
/// librdkafka discards a broker that Metadata omits, and recent versions discard all brokers when each has lost its connection. A discarded
/// broker stays in the cache of group coordinators that transactional producers and admin clients use, and their next call hangs
/// (confluentinc/librdkafka#5511). So they must not discard a broker where they would keep it with Kafka.
package enum BrokerListing {
    /// The ids under which a single-address listener presents the cluster. Only the first leads and coordinates. A client
    /// connects to two or three others while it recovers from a failure, and some must remain unused.
    package static let singleAddressIDs = (0..<8 as Range<Int32>).map { NodeID(NodeID.singleAddress.rawValue + $0) }

    /// Libraries that do not wrap librdkafka. A wrapper may have any name, but always sends one.
    private static let otherLibraries: Set = ["apache-kafka-java", "martlet", "kafka-python", "aiokafka", "kgo", "sarama"]

    /// Whether an unresponsive node may be omitted sooner than Kafka would omit it. That makes a librdkafka consumer, which does not use
    /// the cache, look for its new coordinator.
    static func omitsSilentNodesEarly(on connection: Connection) -> Bool {
        connection.fetches.hasFetched || connection.clientSoftware.map { otherLibraries.contains($0.name) } ?? true
    }

    /// Whether a node that has stopped is omitted at once, as after Kafka's controlled shutdown. A Sarama consumer with nothing to commit
    /// retries its coordinator for as long as that is listed. Older versions send no name, but `sarama` is also the default client id.
    /// Kafka's Java tools send requests to every listed node, and retry them until their timeout.
    static func omitsStoppedNodesAtOnce(for request: Request) -> Bool {
        let name = request.connection.clientSoftware?.name ?? request.clientID
        return name == "sarama" || name == "apache-kafka-java"
    }

    /// Whether a single-address listener lists spare brokers, so that one lost connection is not the loss of all brokers. librdkafka before
    /// 2.15 keeps its brokers then, and many other clients would list each group once for every broker.
    static func needsSpareBrokers(_ software: ClientSoftware?) -> Bool {
        guard let software, !otherLibraries.contains(software.name) else { return false }
        // Wrappers send versions such as `1.9.0-librdkafka-2.16.0`, or only librdkafka's.
        let words = software.version.split(separator: "-")
        let named = words.drop { !$0.hasSuffix("rdkafka") }.dropFirst().first
        let isWrapper = ProvenClients.isLibrdkafka(software)
        guard let version = named ?? (isWrapper ? words.first : nil) else { return false }
        return !version.drop { $0 == "v" }.split(separator: ".").map { Int($0) ?? 0 }.lexicographicallyPrecedes([2, 15])
    }
}
