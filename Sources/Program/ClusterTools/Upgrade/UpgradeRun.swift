import ClusterMetadata
import ClusterTools
import KafkaClient

/// Performs the steps that ``UpgradeCourse`` decides, and prints them.
struct UpgradeRun {
    private static let lookInterval: Duration = .milliseconds(200)

    let client: KafkaClient
    /// The shell command that restarts each node.
    let lines: [Int32: String]
    var entry: UpgradeFile.Entry
    var course: UpgradeCourse
    var watch: UpgradeWatch
    var process: RestartProcess?

    static func list(_ nodes: [Int32]) -> String { nodes.isEmpty ? "none" : nodes.map(String.init).joined(separator: ", ") }

    /// - Returns: whether the upgrade could start now.
    mutating func preview() async -> Bool {
        for node in course.left { Console.line("node \(node): \(lines[node, default: ""])") }
        let observation = await watch.look()
        guard let obstacle = course.doubt(observation) ?? observation.lacks.first?.text else { return true }
        Console.note("blocked: \(obstacle)")
        return false
    }

    /// - Returns: false if the upgrade stopped early, or left the cluster degraded.
    mutating func carryOut(_ file: UpgradeFile) async throws -> Bool {
        let before = try await client.report().featureLevel
        let observation: UpgradeObservation
        do {
            try file.append(entry)
            observation = try await takeSteps(file)
        } catch {
            reportStop(doubt: "\(error)", file)
            if course.progress == UpgradeProgress() { try file.remove() }
            return false
        }
        try file.remove()
        let outcome = UpgradeOutcome(restarted: course.progress.done, observation)
        for line in outcome.lines { Console.line(line) }
        // The client's connections lead to processes that have exited.
        await client.close()
        let report = try await client.report()
        if let before, let reported = report.featureLevel {
            // The controller may be about to raise the level. Report the coming level, so that nobody counts on a rollback.
            let level = max(reported, report.nodes.compactMap(\.knowsFeatureLevel).min() ?? reported)
            Console.line(
                level == before
                    ? "the feature level is \(level), as before"
                    : "the feature level has risen from \(before) to \(level): nodes can no longer be downgraded to a release that does not support it"
            )
        }
        return outcome.isSuccess
    }

    /// - Returns: the last observation of the cluster.
    private mutating func takeSteps(_ file: UpgradeFile) async throws -> UpgradeObservation {
        let began = ContinuousClock.now
        var last: UpgradeCourse.Step?
        while true {
            let command = process?.state() ?? .succeeded
            let observation = await watch.look()
            let step = course.next(observation, command: command, at: ContinuousClock.now - began)
            if entry.progress != course.progress {
                entry.progress = course.progress
                try file.append(entry)
            }
            switch step {
            case .wait(let why):
                if step != last { Console.note("  \(why)") }
                try await Task.sleep(for: Self.lookInterval)
            case .drain(let node):
                Console.line("node \(node): draining")
                try await client.alterNodeConfigs(node, [ConfigChange(key: NodeState.setting, value: NodeState.drained.rawValue)])
            case .restart(let node):
                Console.line("node \(node): restarting: \(lines[node, default: ""])")
                process = try RestartProcess(lines[node, default: ""], holding: file)
            case .activate(let node):
                Console.line("node \(node): back and in sync; activating")
                try await client.alterNodeConfigs(node, [ConfigChange(key: NodeState.setting, value: nil)])
            case .done(let node): Console.line("node \(node): done")
            case .finish: return observation
            case .stop(let doubt): throw KafkaClientError.invalid(doubt)
            }
            last = step
        }
    }

    private func reportStop(doubt: String, _ file: UpgradeFile) {
        let turn = course.progress.turn
        Console.note("stopped: \(doubt)")
        Console.note("nodes done: \(Self.list(course.progress.done)); not touched: \(Self.list(course.left.filter { $0 != turn?.node }))")
        guard let turn else { return }
        Console.note("node \(turn.node) is unfinished: after you fix the cause, the same command restarts it and continues")
        if let reminder = process?.reminder { Console.note(reminder) }
        Console.note("to give up instead: \(turn.activates ? "martlet cluster activate \(turn.node), and " : "")remove \(file.path)")
    }
}
