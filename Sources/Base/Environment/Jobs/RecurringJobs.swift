import Synchronization

/// All job watches of a node. Any thread.
public final class RecurringJobs: Sendable {
    /// Looks up the names of partitions, such as `orders-0`.
    package typealias PartitionNames = @Sendable (Set<RaftGroupID>) -> [RaftGroupID: String]

    private struct Member {
        weak var watch: JobWatch?
    }

    private let members = Mutex<[Member]>([])
    private let partitionNames = Mutex<PartitionNames>({ _ in [:] })

    public init() {}

    package func add(_ watch: JobWatch) {
        members.withLock { members in
            // Only when the array would grow, so that many watches take linear time.
            if members.count == members.capacity { members.removeAll { $0.watch == nil } }
            members.append(Member(watch: watch))
        }
    }

    package func namePartitions(with lookUp: @escaping PartitionNames) { partitionNames.withLock { $0 = lookUp } }

    /// The overdue subjects of each watch that has any.
    private var overdueByWatch: [[OverdueJob]] { members.withLock { $0.compactMap(\.watch) }.map(\.overdue).filter { !$0.isEmpty } }

    package var overdue: [OverdueJob] { Array(overdueByWatch.joined()) }

    package func overdue(in job: Job) -> [OverdueJob] {
        members.withLock { $0.compactMap(\.watch) }.filter { $0.job == job }.flatMap(\.overdue)
    }

    /// The subjects as an operator knows them, in the same order.
    package func names(of subjects: [JobSubject]) -> [String] {
        let groups = Set(subjects.compactMap { if case .group(let group) = $0, group.isPartition { group } else { nil } })
        let partitions = groups.isEmpty ? [:] : partitionNames.withLock { $0 }(groups)
        return subjects.map { subject in
            switch subject {
            case .named(let name): name
            case .group(let group): partitions[group].map { "partition \($0)" } ?? "Raft group \(group)"
            }
        }
    }

    /// One problem for each named subject. The Raft groups of a watch usually fail for one cause, so they share a problem.
    package var problems: [NodeProblem] {
        var listed: [(overdue: OverdueJob, others: Int)] = []
        for ofWatch in overdueByWatch where !ofWatch[0].job.hasOwnReport {
            let groups = ofWatch.filter { if case .group = $0.subject { true } else { false } }
            if let first = groups.first { listed.append((first, groups.count - 1)) }
            listed += ofWatch.filter { if case .named = $0.subject { true } else { false } }.map { ($0, 0) }
        }
        return zip(listed, names(of: listed.map(\.overdue.subject))).map { entry, name in
            var problem = entry.overdue.problem(name)
            if entry.others > 0 { problem.text += " (and \(entry.others) more)" }
            return problem
        }
    }
}
