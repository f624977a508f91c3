import Environment
import PeerCalls
import Replication
import Synchronization

/// Requests the state of some Raft groups' replicas from nodes, and collects the responses until ``finish()``. Thread-safe.
struct MemberPoll: Sendable {
    private final class Responses: Sendable {
        let reports = Mutex<[MemberReport]>([])
    }

    private let responses: Responses
    private let cancellations: [@Sendable () -> Void]

    init(of groups: [RaftGroupID], on nodes: [NodeID], _ client: any PeerClient) {
        let responses = Responses()
        self.responses = responses
        cancellations = nodes.sorted().map { node in
            client.send(MemberReportsCall(groups: groups), to: node) { reports in responses.reports.withLock { $0 += reports ?? [] } }
        }
    }

    /// Stops waiting, and returns what has arrived.
    func finish() -> [RaftGroupID: [MemberReport]] {
        for cancel in cancellations { cancel() }
        return Dictionary(grouping: responses.reports.withLock { $0 }, by: \.group)
    }
}
