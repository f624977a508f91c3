import Environment
import struct Gateway.LostMajority
package import KafkaClient
package import KafkaMessages
import KafkaProtocol
import NIOPosix

/// A cluster whose metadata has permanently lost its majority. Every node reports this in DescribeQuorum, even one that accepts no clients.
package struct RecoveryProbe: Equatable, Sendable {
    /// The voters' nodes that run with new data directories.
    package var emptied: [Int32]
    /// The node with the most complete copy of the metadata.
    package var survivor: Int32?
    /// Its address on the listener that was asked; nil if the responding node does not know it.
    package var address: BrokerAddress?

    /// - Returns: nil unless the response describes a lost majority.
    init?(_ response: DescribeQuorumResponse) {
        guard let quorum = response.topics.first?.partitions.first, quorum.errorCode == .leaderNotAvailable else { return nil }
        emptied = quorum.observers.map(\.replicaId).filter(Set(quorum.currentVoters.map(\.replicaId)).contains)
        guard !emptied.isEmpty else { return nil }
        survivor = response.nodes.first?.nodeId
        address = response.nodes.first?.listeners.first.map { BrokerAddress(host: $0.host, port: Int($0.port)) }
    }

    package var text: String {
        let copy = survivor.map { "; node \($0) has the most complete copy" } ?? ""
        return "the cluster has lost the majority of its metadata, because \(LostMajority.describe(emptied: emptied.map { NodeID($0) }))"
            + copy
    }

    package var advice: String { LostMajority.advice + ". Data that only the lost disks had is then gone" }

    /// The first report among these nodes, for a caller that reports by itself why an address has failed.
    package static func find(among addresses: [BrokerAddress], _ options: ClientOptions) async -> RecoveryProbe? {
        await examine(addresses, options).lost
    }

    /// Why these nodes close their connections, and what to do. Nil if none of them waits for a majority or a recovery.
    package static func explain(_ addresses: [BrokerAddress], _ options: ClientOptions) async -> String? {
        let (lost, waiting) = await examine(addresses, options)
        return lost.map { "\($0.text). \($0.advice)" } ?? waiting?.description
    }

    private static func examine(_ addresses: [BrokerAddress], _ options: ClientOptions) async
        -> (lost: RecoveryProbe?, waiting: KafkaClientError?)
    {
        var options = options
        // A node that waits for the recovery responds at once, and one that hangs has already been waited for.
        options.connectTimeout = min(options.connectTimeout, .seconds(2))
        options.requestTimeout = min(options.requestTimeout, .seconds(2))
        var waiting: KafkaClientError?
        var isAnyServing = false
        for address in addresses {
            do throws(KafkaClientError) {
                if let lost = try await ask(address, options) { return (lost, nil) }
                isAnyServing = true
            } catch {
                if error.code == .leaderNotAvailable { waiting = waiting ?? error }
            }
        }
        return (nil, isAnyServing ? nil : waiting)
    }

    /// - Returns: nil if the node reports no lost majority.
    /// - Throws: `LEADER_NOT_AVAILABLE` if the node has restarted, and still waits for a majority.
    package static func ask(_ address: BrokerAddress, _ options: ClientOptions) async throws(KafkaClientError) -> RecoveryProbe? {
        let connection = try await KafkaConnection.connect(to: address, on: MultiThreadedEventLoopGroup.singleton, options: options)
        defer { connection.close() }
        guard connection.versions[.describeQuorum] != nil else { return nil }
        let response = try await connection.send(DescribeQuorumRequest.ofMetadata)
        if response.errorCode == .leaderNotAvailable, let reason = response.errorMessage {
            let advice = "Start the other nodes, with empty data directories where the disks are lost, or fix the network"
            throw .refused(.leaderNotAvailable, about: "\(address) accepts no clients", detail: "\(reason). \(advice)")
        }
        return RecoveryProbe(response)
    }
}

extension DescribeQuorumRequest {
    package static var ofMetadata: Self {
        .with {
            $0.topics = [
                .with {
                    $0.topicName = "__cluster_metadata"
                    $0.partitions = [.with { $0.partitionIndex = 0 }]
                }
            ]
        }
    }
}
