import Environment
import Synchronization

/// Keeps failed authentications from flooding the log. Shared by all cores of a node.
///
/// The first failure opens a window of one minute. Within it, each different failure from an address is logged once. The others are
/// counted, and the counts are logged when the window ends.
final class FailedLogins: Sendable {
    static let window: Duration = .seconds(60)
    /// Addresses that are tracked in one window. Failures from further ones share one count.
    static let addressesMax = 100
    /// Different failures that are logged for one address in one window. Further ones are only counted.
    static let causesMax = 10

    private let limiter = LogLimiter<String>(lines: FailedLogins.causesMax, per: FailedLogins.window, keysMax: FailedLogins.addressesMax)
    private let isWindowOpen = Atomic(false)

    /// - Returns: what to log, if anything, and whether this failure opens a window. The caller must then call ``endWindow()`` after
    ///   ``window``.
    func note(_ cause: String, from address: String, at now: Instant) -> (line: String?, opensWindow: Bool) {
        (limiter.admit(address, text: cause, at: now)?.line(cause), !isWindowOpen.exchange(true, ordering: .sequentiallyConsistent))
    }

    /// Forgets all failures.
    /// - Returns: the log lines with the counts of those that were not logged.
    func endWindow() -> [String] {
        isWindowOpen.store(false, ordering: .sequentiallyConsistent)
        let omitted = limiter.forgetAll()
        let counts = omitted.byKey.sorted { $0.key < $1.key }.map { ($0.key, $0.value) } + [("other addresses", omitted.ofOtherKeys)]
        return counts.filter { $0.1 > 0 }.map { source, count in
            "\(count) more failed authentication\(count == 1 ? "" : "s") from \(source) in the last minute"
        }
    }
}
