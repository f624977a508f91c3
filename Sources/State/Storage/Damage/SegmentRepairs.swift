package import Environment
import RecordLog

/// Schedules the repairs of all damaged replicas on one core, and describes the damage.
package final class SegmentRepairs {
    private let environment: any NodeEnvironment
    private let core: Int
    private let peers: any RepairPeers
    private var repairs: [RaftGroupID: PartitionRepair] = [:]
    private var hasChanged = false
    private var next: Instant?

    /// The number of damaged ranges found since the node started.
    package private(set) var foundCount: UInt64 = 0
    /// Segments rewritten since the node started.
    package private(set) var repairedCount: UInt64 = 0
    /// What is damaged now; nil if nothing is.
    package private(set) var problem: NodeProblem?
    /// Called after a repair, which is durable only with the partition's next checkpoint.
    package var repaired: (RaftGroupID) -> Void = { _ in }

    /// The maximum number of concurrent probes. Only one rewrite runs at a time.
    private static let probesMax = 8

    package init(environment: any NodeEnvironment, core: Int, peers: any RepairPeers) {
        self.environment = environment
        self.core = core
        self.peers = peers
    }

    /// The replicas that are damaged, sorted.
    package var groups: [RaftGroupID] { repairs.keys.sorted() }

    /// Repairs the damage that a replica has now, and any that is found later.
    package func watch(_ partition: Partition) {
        let partition = partition.state
        partition.log.damageFound = { [weak self, weak partition] damage in
            if let partition { self?.found(damage, in: partition.view) }
        }
        for damage in partition.log.damage { found(damage, in: partition.view) }
    }

    private func found(_ damage: SegmentDamage, in partition: PartitionView) {
        guard !partition.isRemoved else { return }
        foundCount += 1
        environment.log(.error, "\(partition.name): \(damage.offsetsText) cannot be read on this node: \(damage.cause)")
        if repairs[partition.group]?.partition != partition {
            repairs[partition.group] = PartitionRepair(partition, peers: peers) { [weak self] in self?.changed() }
        }
        repairs[partition.group]?.damageFound()
        changed()
    }

    private func changed() {
        hasChanged = true
        environment.cores.wake(core: core)
    }

    /// Starts the probes and the rewrite that are due.
    /// - Returns: when the next probe is due.
    package func turn(at now: Instant) -> Instant? {
        guard hasChanged || next.map({ $0 <= now }) ?? false else { return next }
        hasChanged = false
        repairs = repairs.filter { !$0.value.partition.isRemoved && ($0.value.isRewriting || $0.value.partition.log.isDamaged) }
        let all = repairs.values.sorted { ($0.nextProbe, $0.partition.group) < ($1.nextProbe, $1.partition.group) }
        let due = all.filter { !$0.isProbing && $0.nextProbe <= now }
        for repair in due.prefix(max(0, Self.probesMax - all.count(where: \.isProbing))) { repair.probe() }
        if !all.contains(where: \.isRewriting) {
            for repair in all {
                repair.rewrite { [weak self, group = repair.partition.group] in
                    self?.repairedCount += 1
                    self?.repaired(group)
                }
                if repair.isRewriting { break }
            }
        }
        problem = Self.describe(all)
        // An overdue probe needs no timer: it waits for a running probe, whose end wakes the core.
        next = all.map(\.nextProbe).filter { $0 > now }.min()
        return next
    }

    /// Names the worst damage, and counts the rest.
    private static func describe(_ repairs: [PartitionRepair]) -> NodeProblem? {
        let places = repairs.sorted { $0.partition.group < $1.partition.group }
            .flatMap { repair in repair.partition.log.damage.map { (repair: repair, damage: $0) } }
        guard let (repair, damage) = places.first(where: \.damage.hasNoHealthyCopy) ?? places.first else { return nil }
        let settings = repair.partition.settings
        var text = "\(repair.partition.name) is damaged at \(damage.offsetsText)"
        if damage.hasNoHealthyCopy { text += ", and no healthy copy exists" }
        text += " (\(damage.cause))"
        if places.count > 1 { text += "; \(places.count) damaged places in all" }
        let remedy =
            if damage.hasNoHealthyCopy {
                "restore the file from a backup, or have consumers seek to offset \(damage.offsets.upperBound) of \(settings.topicName)-\(settings.index); "
                    + "deleting the records before that offset also ends this problem"
            } else if let trouble = repair.trouble {
                "the repair is retried, but has failed so far (\(trouble)); if that does not change, replace this node's disk"
            } else {
                "the node repairs this by itself while a healthy replica is running; check the disk, and replace it if this happens again"
            }
        return NodeProblem(.damagedData, text, remedy: remedy)
    }
}

extension SegmentDamage {
    var offsetsText: String { "offsets \(offsets.lowerBound) to \(offsets.upperBound - 1)" }
}
