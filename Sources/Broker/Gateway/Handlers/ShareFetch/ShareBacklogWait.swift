import Environment
import KafkaProtocol
import ShareDelivery
import Storage

/// Holds a ShareFetch request back until its partitions have `MinBytes` to deliver. It acquires nothing, so no lock runs meanwhile, and
/// other members can take the records. Confined to the connection's core.
///
/// As in Kafka, the backlog is an estimate: the bytes from the next record to deliver to the end of the log. The partitions of each node
/// are added up separately.
final class ShareBacklogWait {
    private let exchange: ShareExchange
    private unowned let shares: ShareRequests
    private let partitions: [SharedPartition]
    private let bytesMin: Int
    private let deadline: Instant
    /// nil once the wait has ended.
    private var done: (() -> Void)?
    private var hasAskedOtherNodes = false

    private static let pollInterval: Duration = .milliseconds(50)
    /// Limits the work of a poll. A partition with a larger backlog satisfies every fetch.
    private static let measuredBytesMax = 1 << 20

    /// The wait stops when this object is released.
    init(
        for bytesMin: Int, in partitions: [SharedPartition], until deadline: Instant, _ exchange: ShareExchange, _ shares: ShareRequests,
        done: @escaping () -> Void
    ) {
        (self.bytesMin, self.partitions, self.deadline) = (bytesMin, partitions, deadline)
        (self.exchange, self.shares, self.done) = (exchange, shares, done)
    }

    func end() { done.take()?() }

    func poll() {
        guard done != nil else { return }
        guard shares.runtime.now < deadline else { return end() }
        var (local, remote) = ([RaftGroupID](), [NodeID: [SharedPartition]]())
        for partition in partitions {
            switch shares.server(of: partition, for: exchange.request) {
            case .nobody: return end()
            case _ where shares.isHeld(partition, for: exchange.group): break
            case .remote(let node): remote[node, default: []].append(partition)
            case .local(let id): local.append(id)
            }
        }
        let sizes = Collector<Int>(count: local.count) { [weak self, remote] sizes in
            guard let self, done != nil else { return }
            guard sizes.reduce(0, +) < bytesMin else { return end() }
            askOtherNodes(remote)
            _ = shares.runtime.setTimer(at: min(deadline, shares.runtime.now + Self.pollInterval)) { [weak self] in self?.poll() }
        }
        for (position, id) in local.enumerated() {
            shares.leaders.on(shares.localNode.owner(of: id)) { [group = exchange.group, bytesMin] owner, done in
                Self.measure(owner[group, id], enough: bytesMin, done: done)
            } done: { (bytes: Int) in
                sizes.set(position, bytes)
            }
        }
    }

    /// A forwarded fetch for no records responds when that node's own wait ends. The channel's next request ends it too.
    private func askOtherNodes(_ byNode: [NodeID: [SharedPartition]]) {
        guard !hasAskedOtherNodes else { return }
        hasAskedOtherNodes = true
        let (nothing, wait) = (FetchAllowance(records: 0, bytes: 0), max(.zero, deadline - shares.runtime.now))
        for (node, partitions) in byNode.sorted(by: { $0.key < $1.key }) {
            ShareForwarder(exchange: exchange, node: node).fetch(partitions, within: nothing, wait: wait, bytesMin: bytesMin) {
                [weak self] _ in self?.end()
            }
        }
    }

    /// Runs on the partition's core.
    /// - Parameter enough: the result if the fetch should not wait, which includes every error.
    private static func measure(_ leader: SharePartitionLeader?, enough: Int, done: @escaping (Int) -> Void) {
        guard let leader else { return done(enough) }
        leader.prepareToDeliver()
        let (next, committedOnly) = (leader.dispatcher.nextToDeliver ?? .max, leader.settings.committedOnly)
        let end = leader.partition.readableEnd(committedOnly: committedOnly)
        guard next < end else { return done(0) }
        guard next >= leader.partition.localStart else { return done(enough) }
        leader.reader.measure(from: next, bytesMax: min(enough, measuredBytesMax), committedOnly: committedOnly) { result in
            guard case .success(let read) = result, read.end >= end else { return done(enough) }
            done(read.bytes)
        }
    }
}
