package import Environment
import Synchronization

/// Reports rejections by a limit in the log and in the health verdict, for requests whose responses have only an error code. Any thread.
package final class LimitRejections: Sendable {
    /// How long a rejection stays in the health verdict.
    private static let reported: Duration = .seconds(60)

    private let logged = LogLimiter<[String]>(per: .seconds(600), keysMax: 256)
    private let latest = Mutex<(subject: String, at: Instant)?>(nil)

    /// Logs each user and limit once in 10 minutes.
    /// - Parameters:
    ///   - subject: what the request was for, such as "a consumer group".
    ///   - reason: may contain names that clients choose, so it goes only to the log.
    package func note(_ subject: String, of user: String, limit: String, reason: String, in environment: any NodeEnvironment) {
        latest.withLock { $0 = (subject, environment.clock.now) }
        let key = [user.prefix(bytesMax: 256), limit]
        guard logged.admit(key, at: environment.clock.now) != nil else { return }
        environment.log(.warning, "rejected a request for \(subject): \(reason)")
    }
}

extension LimitRejections: ProblemSource {
    func problems(given inputs: HealthInputs) -> [NodeProblem] {
        guard let (subject, at) = latest.withLock({ $0 }), inputs.now - at < Self.reported else { return [] }
        return [
            NodeProblem(
                .limitReached, "a limit has rejected a request for \(subject) in the last minute",
                remedy: "search the node's log for `rejected a request`, which names the user and the limit")
        ]
    }
}
