import ClusterMetadata
package import Coordination
import Environment
package import KafkaProtocol
import PeerCalls
import Replication

/// Sends operations on the delivery state of share groups to the partitions' leaders, on any node. Confined to its core.
package final class ShareStateClient {
    package typealias Outcome = Result<ShareStateResult, ErrorCode>

    private let runtime: CoreRuntime
    private let cluster: ClusterState
    private let liveCluster: LiveCluster
    private let peerClient: any PeerClient

    private static let timeMax: Duration = .seconds(5)
    private static let retryPause: Duration = .milliseconds(50)
    /// Keeps a response to a few megabytes.
    private static let requestsPerCall = 100

    init(runtime: CoreRuntime, cluster: ClusterState, liveCluster: LiveCluster, peerClient: any PeerClient) {
        self.runtime = runtime
        self.cluster = cluster
        self.liveCluster = liveCluster
        self.peerClient = peerClient
    }

    /// - Parameter done: gets the outcomes in order. `COORDINATOR_NOT_AVAILABLE` means that no leader has responded within 5 s, and the
    ///   operation may still take effect.
    package func perform(_ requests: [ShareStateRequest], done: @escaping ([Outcome]) -> Void) {
        attempt(Array(requests.indices), of: requests, until: runtime.now + Self.timeMax, Collector(count: requests.count, done))
    }

    private func attempt(_ positions: [Int], of requests: [ShareStateRequest], until deadline: Instant, _ outcomes: Collector<Outcome>) {
        let retry = { [weak self] (missed: [Int]) in
            guard let self, !missed.isEmpty else { return }
            guard runtime.now + Self.retryPause < deadline else { return giveUp(missed, of: requests, outcomes) }
            _ = runtime.setTimer(at: runtime.now + Self.retryPause) { [weak self] in
                self?.attempt(missed, of: requests, until: deadline, outcomes)
            }
        }
        var byNode = [NodeID: [Int]]()
        var leaderless: [Int] = []
        for position in positions {
            if let leader = liveCluster.leader(of: requests[position].partition) {
                byNode[leader.node, default: []].append(position)
            } else {
                leaderless.append(position)
            }
        }
        retry(leaderless)
        for (node, all) in byNode.sorted(by: { $0.key < $1.key }) {
            for start in stride(from: 0, to: all.count, by: Self.requestsPerCall) {
                let sent = Array(all[start...].prefix(Self.requestsPerCall))
                runtime.ask(for: deadline - runtime.now) {
                    peerClient.send(ShareStateCall(requests: sent.map { requests[$0] }), to: node, done: $0)
                } done: { (response: [Outcome]??) in
                    guard let results = response ?? nil, results.count == sent.count else { return retry(sent) }
                    var missed: [Int] = []
                    for (position, result) in zip(sent, results) {
                        if result == .failure(.notLeaderOrFollower) { missed.append(position) } else { outcomes.set(position, result) }
                    }
                    retry(missed)
                }
            }
        }
    }

    private func giveUp(_ positions: [Int], of requests: [ShareStateRequest], _ outcomes: Collector<Outcome>) {
        var deleted = Set(positions.map { requests[$0].partition })
        for topic in cluster.metadata.topics.values { for partition in topic.partitions { deleted.remove(partition.group) } }
        for position in positions {
            let isDeleted = deleted.contains(requests[position].partition)
            outcomes.set(position, .failure(isDeleted ? .unknownTopicOrPartition : .coordinatorNotAvailable))
        }
    }
}
