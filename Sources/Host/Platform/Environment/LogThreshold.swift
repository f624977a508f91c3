package import Environment
import Synchronization

/// The least serious level that is logged. Can be changed while the process runs. Any thread.
package final class LogThreshold: Sendable {
    private let value: Atomic<Int>

    package init(_ level: LogLevel) { value = Atomic(level.rawValue) }

    package var level: LogLevel {
        get { LogLevel(rawValue: value.load(ordering: .relaxed)) ?? .info }
        set { value.store(newValue.rawValue, ordering: .relaxed) }
    }
}

extension LogLevel {
    package init?(name: String) {
        switch name.lowercased() {
        case "debug": self = .debug
        case "info": self = .info
        case "warning", "warn": self = .warning
        case "error": self = .error
        default: return nil
        }
    }

    package var name: String {
        switch self {
        case .debug: "debug"
        case .info: "info"
        case .warning: "warning"
        case .error: "error"
        }
    }
}
