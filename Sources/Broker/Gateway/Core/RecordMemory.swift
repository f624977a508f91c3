import Environment
import Synchronization

/// A node's memory use for records, as its cores reported it in the last few seconds. For monitoring. Any thread.
package final class RecordMemory: Sendable {
    /// The shares of `MemoryLimits`.
    package enum Kind: String, CaseIterable, Sendable {
        case requests
        case entries
        case answers
        case peers
        case tails
    }

    package struct Share: Equatable, Sendable {
        package var kind: Kind
        package var bytes: Int
        package var bytesMax: Int
    }

    private let limits: Limits
    private let reported = Mutex<[Int: [Kind: Int]]>([:])

    init(_ limits: Limits) { self.limits = limits }

    ///
    /// - Parameter bytes: the core's use of each kind. A kind that belongs to the whole node is reported by only one core.
    package func note(_ bytes: [Kind: Int], ofCore core: Int) { reported.withLock { $0[core] = bytes } }

    package var bytesMax: Int { limits.memory.bytesMax }

    package var shares: [Share] {
        let reported = reported.withLock { $0 }
        return Kind.allCases.map { kind in
            Share(kind: kind, bytes: reported.values.reduce(0) { $0 + ($1[kind] ?? 0) }, bytesMax: bytesMax(of: kind))
        }
    }

    private func bytesMax(of kind: Kind) -> Int {
        switch kind {
        case .requests: limits.connections.nodeRequestBytesInFlightMax
        case .entries: limits.memory.entries
        case .answers: limits.connections.nodeAnswerBytesMax
        case .peers: limits.peers.queuedBytesMax
        case .tails: limits.recordLog.nodeTailBytesMax
        }
    }
}
