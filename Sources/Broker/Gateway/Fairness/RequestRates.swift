import Environment
import KafkaProtocol

/// Detects a connection that commits offsets or joins a group at a very high rate. Such requests are served, but their client is logged.
/// Also ends a long burst of pipelined requests, so that other connections are served before the rest of it.
struct RequestRates {
    private static let window = Duration.seconds(10)
    private static let commitsMax = 2000
    private static let joinsMax = 30
    /// Produce and Fetch requests do not count: clients pipeline them for throughput.
    private static let burstMax = 16

    private var burst = 0
    private var windowEnd = Instant.origin
    private var commits = 0
    private var joins = 0

    var isBurstOver: Bool { burst >= Self.burstMax }

    mutating func beginBurst() { burst = 0 }

    /// Counts a request.
    /// - Returns: what to log, for the one request of a window that reaches a limit.
    mutating func count(_ apiKey: ApiKey, at now: Instant) -> (offence: Offence, text: String)? {
        if apiKey != .produce, apiKey != .fetch { burst += 1 }
        guard apiKey == .offsetCommit || apiKey == .joinGroup else { return nil }
        if now >= windowEnd {
            windowEnd = now + Self.window
            commits = 0
            joins = 0
        }
        if apiKey == .offsetCommit {
            commits += 1
            return commits == Self.commitsMax ? (.offsetCommits, Self.text("committed offsets", commits)) : nil
        }
        joins += 1
        return joins == Self.joinsMax ? (.groupJoins, Self.text("joined a group", joins)) : nil
    }

    private static func text(_ action: String, _ count: Int) -> String {
        "\(action) \(count) times within \(window.milliseconds / 1000) s; a request_percentage quota limits such a client"
    }
}
