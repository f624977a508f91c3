import Environment
import Gateway
import ShareDelivery

/// Reports the records that were deleted before one share group finished them, in the log and in the health verdict. Confined to the
/// partition's core.
final class DeletedRecordReporter {
    private unowned let leader: SharePartitionLeader
    private let runtime: CoreRuntime
    private let problems: NodeProblems
    private var counter = DeletedRecordCounter()
    /// Ends the health problem.
    private var timer: Timers.ID?

    private static let reportedFor: Duration = .seconds(3600)

    init(_ leader: SharePartitionLeader, runtime: CoreRuntime, problems: NodeProblems) {
        self.leader = leader
        self.runtime = runtime
        self.problems = problems
    }

    /// Since this node became the leader.
    var total: Int64 { counter.total }

    private var problemKey: String { "deleted records \(leader.id) \(leader.group.text)" }

    func proposed(_ action: DeliveryCommand.Action) { counter.proposed(action, leader.dispatcher, leader.state) }

    func committed(_ action: DeliveryCommand.Action) {
        let count = counter.committed(action)
        guard count > 0 else { return }
        let name = leader.name
        let logStart = leader.partition.offsets.lowerBound
        runtime.environment.log(
            .warning, "retention or DeleteRecords has removed \(count) unfinished records of \(name), below offset \(logStart)")
        endProblem()
        let problem = NodeProblem(
            .unfinishedRecordsDeleted, "retention or DeleteRecords has removed \(total) unfinished records of \(name)",
            remedy: "add workers or raise the topic's retention, and the warning ends in an hour; if the group is unused, delete it")
        problems.set(problemKey, problem)
        timer = runtime.setTimer(at: runtime.now + Self.reportedFor) { [problems, problemKey] in problems.set(problemKey, nil) }
    }

    /// Call it when the leader stops.
    func endProblem() {
        guard let timer = timer.take() else { return }
        runtime.cancelTimer(timer)
        problems.set(problemKey, nil)
    }
}
