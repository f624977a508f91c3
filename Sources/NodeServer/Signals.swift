import Dispatch
import Foundation

/// Waits for POSIX signals, or runs handlers for them.
enum Signals {
    /// Returns at the first SIGTERM or SIGINT. A second one ends the process at once.
    static func termination() async {
        await withCheckedContinuation { (done: CheckedContinuation<Void, Never>) in
            let sources = [SIGTERM, SIGINT].map { number in
                signal(number, SIG_IGN)
                return DispatchSource.makeSignalSource(signal: number, queue: .global())
            }
            let waiter = Waiter(done, sources)
            for source in sources {
                source.setEventHandler { waiter.arrived() }
                source.resume()
            }
        }
    }

    /// Touched only on the sources' queue handlers; `arrived` counts under a lock.
    private final class Waiter: @unchecked Sendable {
        private let lock = NSLock()
        private var done: CheckedContinuation<Void, Never>?
        private let sources: [any DispatchSourceSignal]

        init(_ done: CheckedContinuation<Void, Never>, _ sources: [any DispatchSourceSignal]) {
            self.done = done
            self.sources = sources
        }

        func arrived() {
            lock.lock()
            let first = done
            done = nil
            lock.unlock()
            guard let first else { exit(130) }
            first.resume()
        }
    }
}

extension Signals {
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
