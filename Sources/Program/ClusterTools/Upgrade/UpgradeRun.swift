import ClusterMetadata
package import KafkaClient

/// Performs the steps that ``UpgradeCourse`` decides, and reports them.
package struct UpgradeRun {
    private static let lookInterval: Duration = .milliseconds(200)

    private let client: KafkaClient
    /// The shell command that restarts each node.
    private let lines: [Int32: String]
    /// Whether the caller raises the feature level afterwards, and reports it.
    private let finalizes: Bool
    private let show: (String) -> Void
    private let note: (String) -> Void
    private var entry: UpgradeFile.Entry
    private var course: UpgradeCourse
    private var watch: UpgradeWatch
    private var process: RestartProcess?

    /// - Parameters:
    ///   - show: gets each step and the result.
    ///   - note: gets the reasons to wait or to stop.
    package init(
        _ course: UpgradeCourse, entry: UpgradeFile.Entry, lines: [Int32: String], view: ClusterView, client: KafkaClient,
        finalizes: Bool, show: @escaping (String) -> Void, note: @escaping (String) -> Void
    ) {
        self.course = course
        self.entry = entry
        self.lines = lines
        self.client = client
        self.finalizes = finalizes
        self.show = show
        self.note = note
        watch = UpgradeWatch(view, options: client.options)
    }

    package func close() async { await watch.close() }

    package static func list(_ nodes: [Int32]) -> String { nodes.isEmpty ? "none" : nodes.map(String.init).joined(separator: ", ") }

    /// - Returns: whether the upgrade could start now.
    package mutating func preview() async -> Bool {
        for node in course.left { show("node \(node): \(lines[node, default: ""])") }
        let observation = await watch.look()
        guard let obstacle = course.doubt(observation) ?? observation.lacks.first?.text else { return true }
        note("blocked: \(obstacle)")
        return false
    }

    /// - Returns: false if the upgrade stopped early, or left the cluster degraded.
    package mutating func carryOut(_ file: UpgradeFile) async throws -> Bool {
        let current = await watch.look().releases
        let before = current.merging(entry.releases ?? [:]) { _, earlier in earlier }
        entry.releases = before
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
        let outcome = UpgradeOutcome(restarted: course.progress.done, observation, before: before)
        for line in outcome.lines { show(line) }
        // The client's connections lead to processes that have exited.
        await client.close()
        if !finalizes || !outcome.isSuccess, let levels = try await FeatureLevelRise(client).levels() {
            show("the feature level is \(levels.current)" + (levels.outlook.map { "; \($0)" } ?? ""))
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
                if step != last { note("  \(why)") }
                try await Task.sleep(for: Self.lookInterval)
            case .drain(let node):
                show("node \(node): draining")
                try await client.alterNodeConfigs(node, [ConfigChange(key: NodeState.setting, value: NodeState.drained.rawValue)])
            case .restart(let node):
                show("node \(node): restarting: \(lines[node, default: ""])")
                process = try RestartProcess(lines[node, default: ""], holding: file)
            case .activate(let node):
                show("node \(node): back and in sync; activating")
                try await client.alterNodeConfigs(node, [ConfigChange(key: NodeState.setting, value: nil)])
            case .done(let node): show("node \(node): done")
            case .finish: return observation
            case .stop(let doubt): throw KafkaClientError.invalid(doubt)
            }
            last = step
        }
    }

    private func reportStop(doubt: String, _ file: UpgradeFile) {
        let turn = course.progress.turn
        note("stopped: \(doubt)")
        note("nodes done: \(Self.list(course.progress.done)); not touched: \(Self.list(course.left.filter { $0 != turn?.node }))")
        guard let turn else { return }
        note("node \(turn.node) is unfinished: after you fix the cause, the same command restarts it and continues")
        if let reminder = process?.reminder { note(reminder) }
        note("to give up instead: \(turn.activates ? "martlet cluster activate \(turn.node), and " : "")remove \(file.path)")
    }
}
