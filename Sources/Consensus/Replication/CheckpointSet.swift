/// Checkpoints that take each of their steps together, on one worker thread.
///
/// They share the commits of the file system's journal. On ext4, that saves about half of a checkpoint's disk operations.
enum CheckpointSet {
    struct Member: Sendable {
        let checkpoint: Checkpoint
        /// Called on the worker thread.
        let finish: @Sendable (CheckpointOutcome) -> Void
    }

    /// Larger sets save little more, and their bursts of operations would delay the journal's syncs.
    static let membersMax = 8

    /// Returns one blocking job for each set.
    static func jobs(for members: [Member]) -> [@Sendable () -> Void] {
        var jobs: [@Sendable () -> Void] = []
        for start in stride(from: 0, to: members.count, by: membersMax) {
            let set = Array(members[start...].prefix(membersMax))
            jobs.append { run(set) }
        }
        return jobs
    }

    private static func run(_ members: [Member]) {
        var unfinished: [Member] = []
        for member in members {
            switch member.checkpoint.step() {
            case .continues(let rest): unfinished.append(Member(checkpoint: rest, finish: member.finish))
            case .finished(let outcome): member.finish(outcome)
            }
        }
        if !unfinished.isEmpty { run(unfinished) }
    }
}
