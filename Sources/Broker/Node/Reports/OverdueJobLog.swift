import Environment

/// Logs when a job becomes overdue, and when it has caught up. Runs on the home core.
final class OverdueJobLog: CoreService {
    private static let interval: Duration = .seconds(1)

    private let environment: any NodeEnvironment
    private var next = Instant.origin
    private var logged: Set<Job> = []

    init(_ environment: any NodeEnvironment) { self.environment = environment }

    /// It needs no turns of its own, because ``HealthWatch`` requests enough.
    func turn(at now: Instant) -> Instant? {
        guard now >= next else { return nil }
        next = now + Self.interval
        let overdue = environment.jobs.overdue
        guard !overdue.isEmpty || !logged.isEmpty else { return nil }
        for job in Job.allCases {
            guard let first = overdue.first(where: { $0.job == job }) else {
                if logged.remove(job) != nil { environment.log(.info, "the job \(job.rawValue) has caught up") }
                continue
            }
            guard logged.insert(job).inserted else { continue }
            let subject = environment.jobs.names(of: [first.subject])[0]
            environment.log(.warning, "the job \(job.rawValue) is overdue for \(subject): \(first.cause ?? "its attempt has not ended")")
        }
        return nil
    }
}
