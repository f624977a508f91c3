package import ClusterMetadata
package import Environment
package import KafkaMessages
import KafkaProtocol
import Raft
package import Replication

/// Proof that a Raft group cannot elect a leader without `martlet cluster recover`: too many voters have lost their data, or part
/// of it. A node that is merely down proves nothing, because it may return with its data.
package struct LostMajority: Equatable, Sendable {
    /// The voters according to the most complete remaining replica.
    package var voters: [VoterID]
    /// The current identities of the voters' nodes that have lost data.
    package var emptied: [VoterID]
    /// The node with the most complete remaining replica; nil if no node that responded has any entries.
    package var survivor: NodeID?
    /// The survivor's advertised addresses, if they are known.
    package var survivorEndpoints: [Endpoint] = []

    /// - Parameter reports: of one Raft group, from the nodes that responded.
    /// - Returns: nil if the group has a leader, or may still elect one.
    package init?(_ reports: [MemberReport]) {
        let reports = reports.sorted { $0.member < $1.member }
        guard !reports.contains(where: \.isLed), let best = reports.mostComplete else { return nil }
        voters = best.voters
        emptied = reports.filter { report in
            (report.needsRecovery || !best.voters.contains(report.member)) && best.voters.contains { $0.node == report.member.node }
        }.map(\.member)
        guard !emptied.isEmpty, voters.count - emptied.count <= voters.count / 2 || reports.contains(where: \.needsRecovery) else {
            return nil
        }
        survivor = best.last.index > .zero ? best.member.node : nil
    }

    /// What has happened to the metadata, and what to do.
    package var text: String {
        "the cluster has lost the majority of its metadata, because \(Self.describe(emptied: emptied.map(\.node))). "
            + (survivor.map { "Node \($0) has the most complete copy. " } ?? "") + Self.advice
    }

    // [majority_lost] Too many replicas run with empty data directories to elect a leader. Remedy: Mount the missing disks, or see
    // docs/operate/recovery.md.
    package static let advice =
        "If a disk is only not mounted, restart that node with it. If the data is lost, or this is a restore from a backup, "
        + "run `martlet cluster recover --execute` [majority_lost]"

    package static func describe(emptied nodes: [NodeID]) -> String {
        let names = nodes.map { "\($0)" }.joined(separator: ", ")
        return nodes.count == 1
            ? "node \(names) runs with a new, damaged or outdated data directory"
            : "nodes \(names) run with new, damaged or outdated data directories"
    }
}

extension LostMajority {
    /// The topic name under which Kafka's tools request the metadata quorum.
    package static let metadataTopic = "__cluster_metadata"

    /// Describes a quorum that waits for `martlet cluster recover`. Nodes that lost their data are listed as voters with their former
    /// directories, and as observers with their new ones. The only node with an address is the one to send the recovery to.
    package func quorumResponse(for request: Request) -> DescribeQuorumResponse {
        func state(_ member: VoterID) -> DescribeQuorumResponse.ReplicaState {
            .with {
                $0.replicaId = member.node.rawValue
                $0.logEndOffset = -1
                $0.replicaDirectoryId = KafkaUUID(high: 0, low: member.directory)
            }
        }
        var partition = DescribeQuorumResponse.PartitionData()
        partition.errorCode = .leaderNotAvailable
        partition.errorMessage = text
        partition.leaderId = -1
        partition.currentVoters = voters.map(state)
        partition.observers = emptied.map(state)
        var response = DescribeQuorumResponse()
        response.topics = [
            .with {
                $0.topicName = Self.metadataTopic
                $0.partitions = [partition]
            }
        ]
        guard let survivor else { return response }
        let endpoints = survivorEndpoints.filter { $0.listener == request.context.listener.rawValue }
        response.nodes = [
            .with {
                $0.nodeId = survivor.rawValue
                $0.listeners = endpoints.map { endpoint in
                    .with {
                        $0.name = endpoint.listener
                        $0.host = endpoint.host
                        $0.port = endpoint.port
                    }
                }
            }
        ]
        return response
    }
}
