import Environment
import Gateway
import KafkaProtocol
import ShareDelivery
import Storage

/// Holds a ShareFetch request back until its partitions have `MinBytes` to deliver. It acquires nothing, so no lock runs meanwhile, and
/// other members can take the records. Confined to the connection's core.
///
/// As in Kafka, the backlog is an estimate: the bytes from the next record to deliver to the end of the log. The partitions of each node
/// are added up separately.
final class ShareBacklogWait {
    private struct Backlog: Sendable {
        var bytes: Int
        var bounds = BacklogWatchers.Bounds(next: 0, end: 0)
    }

    private let exchange: ShareExchange
    private unowned let shares: ShareRequests
    private let partitions: [SharedPartition]
    private let bytesMin: Int
    private let deadline: Instant
    /// nil once the wait has ended.
    private var done: (() -> Void)?
    private var hasAskedOtherNodes = false
    /// The next poll; nil during one.
    private var timer: (id: Timers.ID, at: Instant)?

    /// Keeps a busy partition from being measured after each append.
    private static let pollIntervalMin: Duration = .milliseconds(50)
    /// Limits the work of a poll. A partition with a larger backlog satisfies every fetch.
    private static let measuredBytesMax = 1 << 20

    /// The wait stops when this object is released.
    init(
        for bytesMin: Int, in partitions: [SharedPartition], until deadline: Instant, _ exchange: ShareExchange, _ shares: ShareRequests,
        done: @escaping () -> Void
    ) {
        self.bytesMin = bytesMin
        self.partitions = partitions
        self.deadline = deadline
        self.exchange = exchange
        self.shares = shares
        self.done = done
    }

    func end() { done.take()?() }

    func poll() {
        guard done != nil else { return }
        guard shares.runtime.now < deadline else { return end() }
        var local: [RaftGroupID] = []
        var remote = [NodeID: [SharedPartition]]()
        for partition in partitions {
            switch shares.server(of: partition, for: exchange.request) {
            case .nobody: return end()
            case _ where shares.isHeld(partition, for: exchange.group): break
            case .remote(let node): remote[node, default: []].append(partition)
            case .local(let id): local.append(id)
            }
        }
        let backlogs = Collector<Backlog>(count: local.count) { [weak self, local, remote] backlogs in
            guard let self, done != nil else { return }
            guard backlogs.reduce(0, { $0 + $1.bytes }) < bytesMin else { return end() }
            askOtherNodes(remote)
            awaitGrowth(of: backlogs, in: local)
        }
        for (position, id) in local.enumerated() {
            shares.leaders.on(shares.localNode.owner(of: id)) { [group = exchange.group, bytesMin] owner, done in
                Self.measure(owner[group, id], enough: bytesMin, done: done)
            } done: { (backlog: Backlog) in
                backlogs.set(position, backlog)
            }
        }
    }

    /// Also polls now and then, because nothing reports that a partition is no longer held or has moved.
    private func awaitGrowth(of backlogs: [Backlog], in local: [RaftGroupID]) {
        let earliest = shares.runtime.now + Self.pollIntervalMin
        schedulePoll(at: shares.runtime.now + BacklogWatchers.waitMax)
        for (id, backlog) in zip(local, backlogs) {
            shares.leaders.on(shares.localNode.owner(of: id)) { [group = exchange.group] owner, done in
                guard let leader = owner[group, id] else { return done(()) }
                leader.backlogWatchers.add(after: backlog.bounds) { done(()) }
            } done: { [weak self] (_: Void) in
                guard let self, let timer, timer.at > max(earliest, shares.runtime.now) else { return }
                schedulePoll(at: max(earliest, shares.runtime.now))
            }
        }
    }

    private func schedulePoll(at wanted: Instant) {
        if let timer { shares.runtime.cancelTimer(timer.id) }
        let time = min(wanted, deadline)
        let id = shares.runtime.setTimer(at: time) { [weak self] in
            self?.timer = nil
            self?.poll()
        }
        timer = (id, time)
    }

    /// A forwarded fetch for no records responds when that node's own wait ends. The channel's next request ends it too.
    private func askOtherNodes(_ byNode: [NodeID: [SharedPartition]]) {
        guard !hasAskedOtherNodes else { return }
        hasAskedOtherNodes = true
        let nothing = FetchAllowance(records: 0, bytes: 0)
        let wait = max(.zero, deadline - shares.runtime.now)
        for (node, partitions) in byNode.sorted(by: { $0.key < $1.key }) {
            ShareForwarder(exchange: exchange, node: node).fetch(partitions, within: nothing, wait: wait, bytesMin: bytesMin) {
                [weak self] _ in self?.end()
            }
        }
    }

    /// Runs on the partition's core.
    /// - Parameter enough: the result if the fetch should not wait, which includes every error.
    private static func measure(_ leader: SharePartitionLeader?, enough: Int, done: @escaping (Backlog) -> Void) {
        guard let leader else { return done(Backlog(bytes: enough)) }
        leader.prepareToDeliver()
        let bounds = leader.backlogWatchers.bounds
        let committedOnly = leader.settings.committedOnly
        guard bounds.next < bounds.end else { return done(Backlog(bytes: 0, bounds: bounds)) }
        guard bounds.next >= leader.partition.localStart else { return done(Backlog(bytes: enough)) }
        leader.reader.measure(from: bounds.next, bytesMax: min(enough, measuredBytesMax), committedOnly: committedOnly) { result in
            guard case .success(let read) = result, read.end >= bounds.end else { return done(Backlog(bytes: enough)) }
            done(Backlog(bytes: read.bytes, bounds: bounds))
        }
    }
}
