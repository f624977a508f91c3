import Environment
import KafkaProtocol

/// Which client a connection belongs to, as far as its server can tell: several processes of one machine may share it.
public struct ClientPlace: Hashable, Sendable {
    public var clientID: String
    public var address: String

    public init(clientID: String, address: String) { (self.clientID, self.address) = (clientID, address) }

    public static func == (one: ClientPlace, other: ClientPlace) -> Bool {
        one.clientID.hasSameBytes(as: other.clientID) && one.address == other.address
    }

    init(_ connection: Connection) {
        self.init(clientID: connection.latestClientID ?? "", address: connection.address)
    }
}

/// A client that lost the connection over which it spoke for members.
public struct LostClient: Sendable {
    public var client: ClientPlace
    /// How long ago.
    public var ago: Duration

    public init(_ client: ClientPlace, ago: Duration) { (self.client, self.ago) = (client, ago) }
}

/// What is known of such a client.
public struct ClientTrace: Sendable {
    /// In the same moment it lost connections over which it spoke for no member.
    public var hasLostOthers: Bool
    /// It has connected since.
    public var isBack: Bool

    public init(hasLostOthers: Bool = false, isBack: Bool = false) { (self.hasLostOthers, self.isBack) = (hasLostOthers, isBack) }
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
