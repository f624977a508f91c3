import Environment
import Gateway
import Storage

/// Remembers a core's unrepaired damage across restarts. Each damaged range is an empty file, which needs no space on a full disk. After a
/// restart the node reads these ranges, and so finds the damage again if it is still there.
final class DamageLedger: CoreService {
    private struct Entry: Hashable, Sendable {
        var group: RaftGroupID
        var offsets: Range<Int64>
        /// The records are readable, but other replicas have different ones.
        var isDisputed = false

        var path: String {
            "\(DamageLedger.directory)/\(group)-\(offsets.lowerBound)-\(offsets.upperBound)\(isDisputed ? "-disputed" : "")"
        }
    }

    private static let directory = "damaged"
    private static let subject = JobSubject.named("the list of damaged records")
    private static let interval: Duration = .milliseconds(500)

    private let context: CoreContext
    private let opener: ReplicaOpener
    private let repairs: SegmentRepairs
    private let disputes: ReplicaDisputes
    private let watch: JobWatch
    private var stored: Set<Entry> = []
    /// The entries from before the restart that have not been read yet.
    private var unverified: [Entry] = []
    /// Nil while a worker thread reads or writes.
    private var next: Instant? = .origin
    private var hasLoggedFailure = false

    /// Blocks.
    init(_ context: CoreContext, opener: ReplicaOpener, repairs: SegmentRepairs, disputes: ReplicaDisputes) throws(StartError) {
        self.context = context
        self.opener = opener
        self.repairs = repairs
        self.disputes = disputes
        watch = context.environment.watchStateFile()
        let disk = context.environment.disk
        let names: [String]
        do throws(DiskError) { names = try disk.exists(Self.directory) ? disk.list(Self.directory) : [] } catch { throw .disk(error) }
        for name in names {
            let numbers = name.split(separator: "-").compactMap { Int64($0) }
            guard numbers.count == 3, numbers[1] <= numbers[2], context.owns(RaftGroupID(UInt64(numbers[0]))) else { continue }
            unverified.append(
                Entry(group: RaftGroupID(UInt64(numbers[0])), offsets: numbers[1]..<numbers[2], isDisputed: name.hasSuffix("-disputed")))
        }
        stored = Set(unverified)
        reportUnverified()
    }

    func turn(at now: Instant) -> Instant? {
        guard !stored.isEmpty || repairs.problem != nil || !disputes.isEmpty else { return nil }
        guard let due = next, due <= now else { return next }
        next = now + Self.interval
        // A replica that is closed has left the node, or has a problem of its own.
        if context.hasCaughtUp, !opener.hasPostponed { unverified.removeAll { context.engine.partition($0.group) == nil } }
        reportUnverified()
        if let entry = unverified.first(where: isVerifiable) { verify(entry) } else { store() }
        return next
    }

    /// A comparison needs the current metadata, and the records that the journal replays.
    private func isVerifiable(_ entry: Entry) -> Bool {
        guard let partition = context.engine.partition(entry.group) else { return false }
        return !entry.isDisputed || context.hasCaughtUp && partition.highWatermark >= entry.offsets.lowerBound
    }

    private func reportUnverified() {
        let text = "\(unverified.count) ranges of records were damaged before the restart, and are being checked"
        let problem = NodeProblem(.damagedData, text, remedy: "run `martlet cluster status` again for the result")
        context.problems.set("damage-\(context.index)-unverified", unverified.isEmpty ? nil : problem)
    }

    private func verify(_ entry: Entry) {
        guard let partition = context.engine.partition(entry.group) else { return }
        guard !entry.isDisputed else {
            disputes.open(entry.offsets, of: partition)
            return unverified.removeAll { $0 == entry }
        }
        next = nil
        KnownDamage(partition).verify(entry.offsets) { [weak self] isChecked in
            guard let self else { return }
            unverified.removeAll { $0 == entry }
            if !isChecked { unverified.append(entry) }
            next = isChecked ? .origin : context.environment.clock.now + Self.interval
        }
    }

    private func store() {
        // A repair is durable only when a checkpoint has removed the damaged file.
        var wanted = stored.filter { context.engine.partition($0.group)?.hasFilesToRemove == true }.union(unverified)
        for partition in repairs.groups.compactMap({ context.engine.partition($0) }) {
            wanted.formUnion(KnownDamage(partition).offsets.map { Entry(group: partition.group, offsets: $0) })
        }
        wanted.formUnion(disputes.openOffsets.map { Entry(group: $0.key, offsets: $0.value, isDisputed: true) })
        guard wanted != stored else { return watch.noteSuccess(of: Self.subject) }
        let added = wanted.subtracting(stored).map(\.path).sorted()
        let removed = stored.subtracting(wanted).map(\.path).sorted()
        next = nil
        context.gateway.runtime.runOnLane(context.environment.backgroundLane) { environment -> DiskError? in
            do throws(DiskError) {
                try environment.disk.createDirectory(Self.directory)
                for path in added { _ = try environment.disk.open(path, .create) }
                for path in removed where try environment.disk.exists(path) { try environment.disk.remove(path) }
                try environment.disk.syncPath(Self.directory)
                return nil
            } catch {
                if error.kind == .syncFailed { environment.crash("recording damage: \(error)") }
                return error
            }
        } done: { [weak self, wanted] failure in
            guard let self else { return }
            if let failure, !hasLoggedFailure { context.environment.log(.error, "cannot record the damage, and will retry: \(failure)") }
            watch.noteOutcome(of: Self.subject, diskError: failure)
            if failure == nil { stored = wanted }
            hasLoggedFailure = failure != nil
            next = context.environment.clock.now + Self.interval
        }
    }
}
