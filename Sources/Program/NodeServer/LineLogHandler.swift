import AdminAPI
import ClusterTools
import DisplayText
import Environment
import Glibc
import Logging
import Metrics
import NodeConfig
import Platform

/// Writes each message as one line to standard error.
struct LineLogHandler: LogHandler {
    var metadata: Logger.Metadata = [:]
    /// Shared by all copies, so that the level can be changed at run time.
    let threshold: LogThreshold
    let format: LogFormat
    let recent: RecentLog
    /// A minimum level for this logger only.
    private var least = Logger.Level.trace

    var logLevel: Logger.Level {
        get { max(threshold.level.loggerLevel, least) }
        set { least = newValue }
    }

    /// One counter per ``LogLevel``. Handlers are created only after swift-metrics is bootstrapped.
    private static let lines = LogLevel.allCases.map { Counter(label: "martlet_log_lines_total", dimensions: [("level", $0.name)]) }

    private static let queue = LogQueue(
        bytesMax: 4 << 20, lane: LogLane(name: "log"), writeAtOnce: { LogOutput.appendAtOnce($0, unreadPercentMax: 50) },
        write: { try LogOutput.standardError.append($0, unreadPercentMax: 50) })

    init(threshold: LogThreshold, format: LogFormat, recent: RecentLog) {
        self.threshold = threshold
        self.recent = recent
        self.format = format
    }

    subscript(metadataKey key: String) -> Logger.Metadata.Value? {
        get { metadata[key] }
        set { metadata[key] = newValue }
    }

    func log(event: LogEvent) {
        Self.lines[LogLevel(event.level).rawValue].increment()
        let line = stampedLine(event.level, "\(event.message)", metadata: metadata.merging(event.metadata ?? [:]) { $1 })
        recent.append(line)
        Self.queue.append(line) { count in
            stampedLine(
                .warning, "log lines lost because standard error was too slow or failed: \(count)", metadata: metadata)
        }
    }

    /// A line with the current time, and with its newline.
    private func stampedLine(_ level: Logger.Level, _ message: String, metadata: Logger.Metadata) -> String {
        var time = timespec()
        clock_gettime(CLOCK_REALTIME, &time)
        let line = Self.line(
            format, time: LogTime.text(seconds: Int(time.tv_sec), milliseconds: Int(time.tv_nsec) / 1_000_000), level: "\(level)",
            message: message, metadata: metadata.map { ($0.key, "\($0.value)") }.sorted { $0.0 < $1.0 })
        return line + "\n"
    }

    /// A longer message is shortened. Messages contain names that clients choose.
    private static let messageBytesMax = 8 << 10

    /// Formats a log line, without the trailing newline.
    static func line(_ format: LogFormat, time: String, level: String, message: String, metadata: [(String, String)]) -> String {
        let kept = message.prefix(bytesMax: messageBytesMax)
        let message = kept.utf8.count == message.utf8.count ? message : "\(kept)... (\(message.utf8.count) bytes)"
        switch format {
        case .text:
            let extra = metadata.map { " \($0.0)=\($0.1)" }.joined()
            // Escape line breaks, so that text from a client cannot forge log lines.
            return "\(time) \(level) \(message)\(extra)".plain()
        case .json:
            let fields = [("time", time), ("level", level), ("message", message)] + metadata
            return "{" + fields.map { "\(quoted($0.0)):\(quoted($0.1))" }.joined(separator: ",") + "}"
        }
    }

    private static func quoted(_ text: String) -> String { "\"" + text.plain(marking: "\"\\") + "\"" }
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
