import Environment
import PeerCalls

extension ClientPlace {
    init(_ connection: Connection) {
        self.init(clientID: connection.latestClientID ?? "", address: connection.address)
    }
}

/// Connections that clients closed lately, of one kind. The oldest are forgotten when there are many: then closing says little about a client.
struct LatestCloses {
    private static let countMax = 256
    private var closes: [(client: ClientPlace, at: Instant)] = []

    mutating func note(_ client: ClientPlace, at now: Instant) {
        if closes.count >= Self.countMax { closes.removeFirst(Self.countMax / 2) }
        closes.append((client, now))
    }

    /// A process that dies closes all its connections at once; how soon each end comes to hear of it is up to the network.
    private static let moment: Duration = .milliseconds(250)

    func contain(_ client: ClientPlace, around time: Instant) -> Bool {
        closes.contains { $0.client == client && $0.at - time <= Self.moment && time - $0.at <= Self.moment }
    }
}
