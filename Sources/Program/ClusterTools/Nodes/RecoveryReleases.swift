import DisplayText
import Environment
package import KafkaClient
import KafkaMessages
import KafkaProtocol
import NIOPosix

/// Which nodes run release 0.7.0 or an older one. An unclean election on such a node ends a log at the first damaged entry of its own
/// journal, and ignores the intact entries that newer nodes have saved.
package struct RecoveryReleases: Equatable {
    private var older: [BrokerAddress] = []
    private var hasCurrent = false

    /// - Parameter levels: the highest feature level that each node supports.
    init(_ levels: [(address: BrokerAddress, level: FeatureLevel)]) {
        older = levels.filter { $0.level < .salvagedEntries }.map(\.address)
        hasCurrent = older.count < levels.count
    }

    /// Leaves out the addresses that do not respond.
    package static func ask(_ addresses: [BrokerAddress], _ options: ClientOptions) async -> RecoveryReleases {
        var options = options
        options.connectTimeout = min(options.connectTimeout, .seconds(2))
        options.requestTimeout = min(options.requestTimeout, .seconds(2))
        var levels: [(address: BrokerAddress, level: FeatureLevel)] = []
        for address in addresses where !levels.contains(where: { $0.address == address }) {
            do throws(KafkaClientError) { levels.append((address, try await highestLevel(at: address, options))) } catch { continue }
        }
        return RecoveryReleases(levels)
    }

    private static func highestLevel(at address: BrokerAddress, _ options: ClientOptions) async throws(KafkaClientError) -> FeatureLevel {
        let connection = try await KafkaConnection.connect(to: address, on: MultiThreadedEventLoopGroup.singleton, options: options)
        defer { connection.close() }
        let request = ApiVersionsRequest.with {
            $0.clientSoftwareName = options.software.name
            $0.clientSoftwareVersion = options.software.version
        }
        let feature = try await connection.send(request).supportedFeatures.first { $0.name == FeatureLevel.name }
        return feature.map { FeatureLevel($0.maxVersion) } ?? .first
    }

    /// Whether an upgrade is under way. The newer nodes may then have saved entries, which an older node would discard.
    package var isMixed: Bool { hasCurrent && !older.isEmpty }

    /// Nil if no node is older.
    package var warning: String? {
        guard !older.isEmpty else { return nil }
        let nodes = older.count == 1 ? "the node at \(older[0]) runs" : "the nodes at \(older.abridged) run"
        return "\(nodes) 0.7.0 or an older release, whose recovery loses the intact records after any damage in a journal. "
            + "Restart all nodes with this release first"
    }
}
