import Dispatch
import Foundation

/// Waits for POSIX signals, or runs handlers for them.
package enum Signals {
    /// Returns at the first SIGTERM or SIGINT. A second one ends the process at once.
    package static func termination() async {
        for await _ in await watchTermination() { return }
    }

    /// Returns a stream that delivers the first SIGTERM or SIGINT from now on. A second one ends the process at once.
    package static func watchTermination() async -> AsyncStream<Void> {
        let (signals, arrivals) = AsyncStream.makeStream(of: Void.self)
        for number in [SIGTERM, SIGINT] {
            // Dispatch installs its own handler when it registers the source. Ignoring the signal until then could lose it.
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
        return signals
    }

    /// Lets SIGTERM and SIGINT end the process until it watches for them. Linux drops unhandled signals to a container's first process.
    package static func exitOnEarlyTermination() {
        guard getpid() == 1 else { return }
        for number in [SIGTERM, SIGINT] { signal(number) { _exit(128 + $0) } }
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
