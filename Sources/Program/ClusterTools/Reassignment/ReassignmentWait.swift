package import KafkaClient

/// Waits while replicas move. Copying may take any time, but a move that needs a node that is down is awaited only for the timeout.
package struct ReassignmentWait {
    package struct Status: Equatable {
        /// The number of partitions that have not arrived.
        package var left: Int
        /// Why some cannot arrive now.
        package var obstacle: String?

        package init(left: Int, obstacle: String? = nil) {
            self.left = left
            self.obstacle = obstacle
        }
    }

    /// What is counted, in the plural.
    let subject: String
    /// Seconds.
    let timeout: Double
    /// What the user can do after the command has given up.
    let advice: String

    private static let interval: Duration = .milliseconds(250)

    package init(subject: String, timeout: Double, advice: String) {
        self.subject = subject
        self.timeout = timeout
        self.advice = advice
    }

    package func wait(_ client: KafkaClient, note: (String) -> Void, status: (ClusterLayout) async throws -> Status) async throws {
        var last: Status?
        var blockedSince: ContinuousClock.Instant?
        while true {
            let now = try await status(try await client.layout())
            if now.left == 0 { return }
            if now.left != last?.left { note("remaining \(subject): \(now.left)") }
            if let obstacle = now.obstacle {
                if last?.obstacle == nil { note("waiting, because \(obstacle)") }
                // The other moves are still progressing.
                let since = now.left == last?.left ? blockedSince ?? .now : .now
                blockedSince = since
                guard ContinuousClock.now - since < .seconds(timeout) else {
                    throw KafkaClientError.invalid(
                        "remaining \(subject): \(now.left), without progress for \(timeout) s (--timeout), because \(obstacle). \(advice)")
                }
            } else {
                blockedSince = nil
            }
            last = now
            try await Task.sleep(for: Self.interval)
        }
    }
}
