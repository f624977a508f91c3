import Node

/// Drives a starting node's ``InSyncCheck`` until its replicas have caught up. Until then, the health verdict lets no other node stop.
struct CatchUpProver {
    /// A node that lacks nothing has its proof by then, so its first client sees a healthy cluster.
    private static let headStart: Duration = .milliseconds(50)
    private static let pauses: ClosedRange<Duration> = .milliseconds(5)...(.seconds(1))

    private let check: InSyncCheck
    private let began = ContinuousClock.now

    init(check: InSyncCheck) { self.check = check }

    /// Call it before the node accepts clients.
    /// - Returns: the task that continues the proof.
    func start() async -> Task<Void, Never> {
        await run(until: began + Self.headStart)
        return Task { await run(until: nil) }
    }

    private func run(until deadline: ContinuousClock.Instant?) async {
        while true {
            let checked = ContinuousClock.now
            guard !check.prove() else { return }
            // A check visits every partition, and a copy may take hours.
            let now = ContinuousClock.now
            let pause = max(Self.pauses.lowerBound, min(Self.pauses.upperBound, (now - began) / 50), (now - checked) * 10)
            if let deadline, now + pause > deadline { return }
            do { try await Task.sleep(for: pause) } catch { return }
        }
    }
}
