import Dispatch
import Foundation

extension Signals {
    /// Once only: Dispatch puts a handler of its own in that place, and without it no source hears the signal.
    private static let ignoresHangUp: Void = { signal(SIGHUP, SIG_IGN) }()

    /// Does something at every SIGHUP from now on, in place of ending the process.
    static func onHangUp(_ action: @escaping @Sendable () -> Void) {
        _ = ignoresHangUp
        let source = DispatchSource.makeSignalSource(signal: SIGHUP, queue: .global())
        // The handler holds its source: it lives as long as the process.
        source.setEventHandler { withExtendedLifetime(source) { action() } }
        source.resume()
    }
}
