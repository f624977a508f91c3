import Dispatch
import Foundation

/// Waits for POSIX signals, or runs handlers for them.
package enum Signals {
    /// Returns at the first SIGTERM or SIGINT. A second one ends the process at once.
    /// - Parameter watching: runs as soon as no such signal can be missed. A program may send one as soon as the node is ready.
    package static func termination(watching: () throws -> Void) async rethrows {
        let (signals, arrivals) = AsyncStream.makeStream(of: Void.self)
        for number in [SIGTERM, SIGINT] {
            signal(number, SIG_IGN)
            let source = DispatchSource.makeSignalSource(signal: number, queue: .global())
            // The handler holds its source: it lives as long as the process.
            source.setEventHandler {
                withExtendedLifetime(source) {
                    if case .terminated = arrivals.yield() { exit(130) }
                    arrivals.finish()
                }
            }
            await withCheckedContinuation { (registered: CheckedContinuation<Void, Never>) in
                source.setRegistrationHandler { registered.resume() }
                source.resume()
            }
        }
        try watching()
        for await _ in signals { return }
    }

    /// Do this only once. Dispatch then installs its own handler, and replacing that would keep the signal from all sources.
    private static let ignoresHangUp: Void = { signal(SIGHUP, SIG_IGN) }()

    /// Runs `action` on every SIGHUP from now on, instead of terminating the process.
    static func onHangUp(_ action: @escaping @Sendable () -> Void) {
        _ = ignoresHangUp
        let source = DispatchSource.makeSignalSource(signal: SIGHUP, queue: .global())
        // The handler holds its source: it lives as long as the process.
        source.setEventHandler { withExtendedLifetime(source) { action() } }
        source.resume()
    }
}
