import Environment
import Synchronization

/// Limits the bytes per second that a node copies over each link. Any thread.
package final class MirrorRates: Sendable {
    /// When the bytes that each link has fetched will be within its rate.
    private let paidAt = Mutex<[String: Instant]>([:])

    package init() {}

    func charge(_ bytes: Int, to link: String, rate: Int64, at now: Instant) {
        paidAt.withLock { paidAt in
            if paidAt[link] == nil { paidAt = paidAt.filter { $0.value > now } }
            // The credit covers the time that a fetch takes.
            paidAt[link] = max(paidAt[link] ?? now, now + .milliseconds(-250)) + .seconds(bytes) / rate
        }
    }

    func debt(of link: String, at now: Instant) -> Duration { paidAt.withLock { ($0[link] ?? now) - now } }

    func forgive(_ link: String) { paidAt.withLock { $0[link] = nil } }
}
