import ClusterMetadata
import Environment
import Gateway
import PeerCalls
import Replication
import Synchronization

/// Finds the leaderless Raft groups that only `martlet cluster recover` can bring back, and names that command in the log.
///
/// Each ``step()`` evaluates the responses to the previous step's requests and sends new ones. Nothing is sent while every group has a
/// leader.
package struct RecoverySurvey: Sendable {
    private let node: Node
    private var round: MemberPoll?
    private var cancelEndpointsCall: (@Sendable () -> Void)?
    private let endpoints = EndpointCache()
    private var logged: String?

    /// Raft groups in one request. Further leaderless groups are not examined.
    private static let groupsMax = 1000
    private static let namedMax = 5

    /// The versions of the metadata and of the leaders at the last step, if all Raft groups had a leader then.
    private var allLedAt: (metadata: UInt64, leaders: UInt64)?

    package init(_ node: Node) { self.node = node }

    /// Call about once a second, from any thread.
    package mutating func step() {
        let image = node.gateway.metadata.current
        let reports = round?.finish() ?? [:]
        let versions = (metadata: image.version, leaders: node.gateway.leaders.version)
        if let allLedAt, allLedAt == versions { return }
        let leaderless = leaderlessGroups(image)
        allLedAt = leaderless.isEmpty ? versions : nil
        var lost = leaderless.first?.group == .metadata ? reports[.metadata].flatMap(LostMajority.init) : nil
        if let survivor = lost?.survivor { lost?.survivorEndpoints = endpoints(of: survivor) }
        node.gateway.recovery.lostMajority = lost
        let text = lost?.text ?? Self.describe(leaderless, reports)
        if let text, text != logged { node.environment.log(.error, text) }
        logged = text
        let nodes = node.nodes.living + [node.configuration.id]
        round = leaderless.isEmpty ? nil : MemberPoll(of: leaderless.map(\.group), on: nodes, node.peerClient)
    }

    private struct Leaderless {
        var group: RaftGroupID
        var name: String
        var replicas: [NodeID]
    }

    /// Only the metadata if that has no leader: it must be recovered first, and the image may be stale.
    private func leaderlessGroups(_ image: MetadataImage) -> [Leaderless] {
        let leaders = node.gateway.leaders
        // A node without metadata may have heard of a leader that has since stepped down for lack of a majority.
        guard node.hasCaughtUp, leaders.leader(of: .metadata) != nil else {
            return [Leaderless(group: .metadata, name: "the metadata", replicas: [])]
        }
        var found: [Leaderless] = []
        for shards in image.coordinators {
            for (group, leader) in zip(shards.groups, leaders.leaders(of: shards.groups)) where leader == nil {
                found.append(Leaderless(group: group, name: "coordinator shard \(group)", replicas: shards.replicas))
            }
        }
        for topic in image.topics.values {
            for (index, leader) in leaders.leaders(of: topic.partitions.lazy.map(\.group)).enumerated() where leader == nil {
                let partition = topic.partitions[index]
                let replicas = partition.replicas + (image.moves[partition.group] ?? [])
                found.append(Leaderless(group: partition.group, name: "\(topic.name)-\(index)", replicas: replicas))
            }
        }
        return Array(found.sorted { $0.group < $1.group }.prefix(Self.groupsMax))
    }

    private static func describe(_ leaderless: [Leaderless], _ reports: [RaftGroupID: [MemberReport]]) -> String? {
        var names: [String] = []
        var emptied: Set<NodeID> = []
        for candidate in leaderless {
            // An empty replica knows only the group's first voters, so the reports of the current replicas are needed.
            guard let reports = reports[candidate.group], Set(reports.map(\.member.node)).isSuperset(of: candidate.replicas),
                let lost = LostMajority(reports)
            else { continue }
            names.append(candidate.name)
            emptied.formUnion(lost.emptied.map(\.node))
        }
        guard !names.isEmpty else { return nil }
        let named = names.prefix(namedMax).joined(separator: ", ") + (names.count > namedMax ? " and others" : "")
        return "no leader can be elected for \(named), because \(LostMajority.describe(emptied: emptied.sorted())). \(LostMajority.advice)"
    }

    /// A node without metadata does not know where clients reach the survivor. A node of an earlier release does not say.
    private mutating func endpoints(of survivor: NodeID) -> [Endpoint] {
        guard survivor != node.configuration.id else { return node.configuration.endpoints }
        cancelEndpointsCall?()
        cancelEndpointsCall = node.peerClient.send(EndpointsCall(), to: survivor) { [endpoints] found in
            endpoints.byNode.withLock { $0[survivor] = found }
        }
        return endpoints.byNode.withLock { $0[survivor] } ?? node.gateway.metadata.current.nodes[survivor]?.endpoints ?? []
    }

    private final class EndpointCache: Sendable {
        let byNode = Mutex<[NodeID: [Endpoint]]>([:])
    }
}
