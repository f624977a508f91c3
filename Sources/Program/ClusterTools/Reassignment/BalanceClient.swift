import AdminProtocol
import DisplayText
package import KafkaClient
package import KafkaMessages
import KafkaProtocol

/// Plans, starts, follows and cancels a balancing run. The controller carries it out, so it continues if the caller goes away.
package struct BalanceClient {
    private static let pollInterval: Duration = .milliseconds(500)
    private static let advice =
        "The run continues in the cluster: run this command again, or end it with `martlet cluster balance --cancel`"

    private let client: KafkaClient
    /// For how many seconds a run may be blocked.
    private let timeout: Double
    private let note: (String) -> Void

    package init(_ client: KafkaClient, timeout: Double, note: @escaping (String) -> Void) {
        self.client = client
        self.timeout = timeout
        self.note = note
    }

    /// The moves that a run would make now. Waits until nothing pauses it.
    /// - Parameter refusal: begins the message if it stays paused.
    package func plan(includesManual: Bool = false, movesMax: Int32 = 0, refusal: String) async throws -> BalanceClusterReply {
        let deadline = ContinuousClock.now + .seconds(timeout)
        var lastPause: String?
        while true {
            let plan = try await send(.plan) {
                $0.includesManual = includesManual
                $0.movesMax = movesMax
            }
            guard let pause = plan.pause else { return plan }
            guard ContinuousClock.now < deadline else { throw KafkaClientError.invalid("\(refusal): \(pause.plain())") }
            if pause != lastPause { note("waiting, because \(pause.plain())") }
            lastPause = pause
            try await Task.sleep(for: Self.pollInterval)
        }
    }

    package func start(includesManual: Bool = false) async throws { _ = try await send(.start) { $0.includesManual = includesManual } }

    /// - Returns: how many partitions move back; nil if no run was in progress.
    package func cancel() async throws -> Int? {
        let reply = try await send(.cancel)
        return reply.isRequested ? Int(reply.cancelledCount) : nil
    }

    /// Waits until the run has ended. Copying may take any time.
    /// - Throws: if the run stays paused, is cancelled, or leaves replicas where they must not stay.
    package func awaitEnd() async throws {
        var last: (line: String, since: ContinuousClock.Instant)?
        while true {
            let began = ContinuousClock.now
            let status = try await send(.plan)
            guard status.isRequested else {
                // A paused plan does not show whether moves are left.
                let result = status.pause == nil ? status : try await plan(refusal: "the run has ended, but moves may be left")
                return try Self.checkResult(result)
            }
            let left = "remaining moves: \(status.moveCount + status.runningCount), of which \(status.runningCount) are running"
            let line = status.pause.map { "waiting, because \($0.plain())" } ?? left
            if line != last?.line {
                note(line)
                last = (line, .now)
            }
            if let pause = status.pause, let last, ContinuousClock.now - last.since >= .seconds(timeout) {
                throw KafkaClientError.invalid("no progress for \(timeout) s (--timeout), because \(pause.plain()). \(Self.advice)")
            }
            // Each request costs the controller a plan.
            try await Task.sleep(for: max(Self.pollInterval, (ContinuousClock.now - began) * 5))
        }
    }

    private static func checkResult(_ status: BalanceClusterReply) throws(KafkaClientError) {
        if let obstacle = status.obstacles.first { throw .invalid("the run has ended, but \(obstacle.plain())") }
        guard status.moveCount + status.runningCount > 0 else { return }
        throw .invalid("the run has ended before the cluster was balanced: it was cancelled, or the cluster has changed")
    }

    /// Why the controller could not move all replicas off these nodes; nil if it could, or if it runs a release without the planner.
    package func obstacle(toRemoving nodes: [Int32], hasConsent: Bool) async throws -> String? {
        try await sendIfServed(.plan) {
            $0.leaving = nodes
            $0.acceptsFewerRacks = hasConsent
        }?.obstacles.first?.plain()
    }

    private func send(_ action: BalanceCluster.Action, _ fill: (inout BalanceCluster) -> Void = { _ in }) async throws
        -> BalanceClusterReply
    {
        if let reply = try await sendIfServed(action, fill) { return reply }
        throw KafkaClientError.invalid("this server does not balance its partitions: use `martlet topics reassign`")
    }

    private func sendIfServed(_ action: BalanceCluster.Action, _ fill: (inout BalanceCluster) -> Void) async throws -> BalanceClusterReply?
    {
        var operation = BalanceCluster()
        operation.action = action.rawValue
        fill(&operation)
        return try await client.retrying { [client, operation] () async throws(KafkaClientError) in
            // The controller has the newest metadata, and may have changed since the last request.
            _ = try await client.cluster()
            let reply = try await operation.send(with: client, to: .controller)
            try reply?.errorCode.require("the cluster's placement", reply?.errorMessage)
            return reply
        }
    }
}
