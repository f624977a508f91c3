import Environment
import PeerCalls

extension ClientPlace {
    init(_ connection: Connection) {
        self.init(clientID: connection.latestClientID ?? "", address: connection.address)
    }
}

/// The connections that clients have closed recently. When there are many, the oldest are dropped: in a mass disconnect a closed connection
/// says little about its client.
struct LatestCloses {
    private static let countMax = 256
    private var closes: [(client: ClientPlace, at: Instant)] = []

    mutating func note(_ client: ClientPlace, at now: Instant) {
        if closes.count >= Self.countMax { closes.removeFirst(Self.countMax / 2) }
        closes.append((client, now))
    }

    /// The window in which closes count as simultaneous. A dying process closes all its connections at once, but network delays vary.
    private static let moment: Duration = .milliseconds(250)

    func contain(_ client: ClientPlace, around time: Instant) -> Bool {
        closes.contains { $0.client == client && $0.at - time <= Self.moment && time - $0.at <= Self.moment }
    }
}
