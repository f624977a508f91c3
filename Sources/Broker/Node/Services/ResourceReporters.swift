import Environment
import Gateway
import Replication
import Storage

/// Reports how much memory a core uses for records, once a second. It uses turns that happen anyway.
final class MemoryReporter: CoreService {
    private let context: CoreContext
    private let memory: RecordMemory
    private let budget: NodeBudget
    private let peers: any PeerLinks
    private var next = Instant.origin
    /// The size of the tail caches, and when it is counted again.
    private var tails = (bytes: 0, until: Instant.origin)

    /// Counting visits every partition, so with more than this many it happens less than once a second.
    private static let partitionsPerSecond = 2000

    init(_ context: CoreContext, memory: RecordMemory, budget: NodeBudget, peers: any PeerLinks) {
        self.context = context
        self.memory = memory
        self.budget = budget
        self.peers = peers
    }

    func turn(at now: Instant) -> Instant? {
        guard now >= next else { return nil }
        next = now + .seconds(1)
        if now >= tails.until { tails = (context.engine.tailByteCount, now + .seconds(context.engine.count / Self.partitionsPerSecond)) }
        var bytes: [RecordMemory.Kind: Int] = [
            .entries: context.replication.entryMemory.bytes, .answers: context.gateway.connections.answerBytes,
            .tails: tails.bytes,
        ]
        if context.isHome {
            bytes[.requests] = budget.bytesUsed
            bytes[.peers] = peers.bytesQueued
        }
        memory.note(bytes, ofCore: context.index)
        return nil
    }
}

/// Reports to the node whether a core waits for disk space. A node with a full disk accepts clients before all partitions have leaders.
final class FullDiskReporter: CoreService {
    private let context: CoreContext
    private let report: (Bool) -> Void
    private var waitsForSpace = false

    init(_ context: CoreContext, report: @escaping (Bool) -> Void) {
        self.context = context
        self.report = report
    }

    func turn(at now: Instant) -> Instant? {
        guard context.replication.waitsForSpace != waitsForSpace else { return nil }
        waitsForSpace.toggle()
        report(waitsForSpace)
        return nil
    }
}
