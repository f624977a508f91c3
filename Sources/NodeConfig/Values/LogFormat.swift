import Environment
import Logging

/// How log lines look.
enum LogFormat: String, CaseIterable {
    /// Time, level, message.
    case text
    /// One JSON object a line: `time`, `level`, `message`.
    case json
}

extension LogLevel {
    init(_ level: Logger.Level) {
        self =
            switch level {
            case .trace, .debug: .debug
            case .info, .notice: .info
            case .warning: .warning
            case .error, .critical: .error
            }
    }

    var loggerLevel: Logger.Level {
        switch self {
        case .debug: .debug
        case .info: .info
        case .warning: .warning
        case .error: .error
        }
    }
}
