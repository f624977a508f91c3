import ClusterMetadata
package import Coordination
import Environment
import FeatureInterfaces
package import Gateway
package import GroupCoordinator
package import KafkaProtocol
import PeerCalls
import Replication

/// Sends operations on the delivery state of share groups to the partitions' leaders, on any node. Confined to its core.
package final class ShareStateClient: ShareStateService {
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

    package func perform(_ requests: [ShareStateRequest], done: @escaping ([Outcome]) -> Void) {
        attempt(Array(requests.indices), of: requests, until: runtime.now + Self.timeMax, Collector(count: requests.count, done))
    }

    /// Sends the steps of a coordinator's job to the leaders of their partitions. The shard gets a code for each step, in a later turn.
    package func perform(_ effect: GroupEffect, of shard: GroupShard) {
        guard case .changeShareState(let job) = effect else { return }
        let metadata = cluster.metadata
        let calls = job.steps.enumerated().compactMap { place, step -> (place: Int, request: ShareStateRequest)? in
            guard let name = metadata.topicNames[step.partition.topic], let record = metadata.partition(name, step.partition.partition)
            else { return nil }
            let operation: ShareStateOperation =
                switch step.action {
                case .initialize(let offset): .initialize(epoch: job.stateEpoch, startOffset: offset)
                case .reset(let offset): .reset(epoch: job.stateEpoch, startOffset: offset)
                case .delete: .delete(epoch: job.stateEpoch)
                }
            return (place, ShareStateRequest(group: job.group, partition: record.group, operation: operation))
        }
        perform(calls.map(\.request)) { [weak runtime, weak shard, clock = runtime.environment.clock] results in
            var codes = Array(repeating: ErrorCode.unknownTopicOrPartition, count: job.steps.count)
            for (call, result) in zip(calls, results) {
                codes[call.place] = if case .failure(let code) = result { code } else { ErrorCode.none }
            }
            guard let runtime else { return }
            _ = runtime.setTimer(at: runtime.now) { [weak shard] in
                shard?.logic.share.keeper.finished(job, codes, at: clock.now)
                shard?.submit { _, _ in }
            }
        }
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
