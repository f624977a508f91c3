import Environment
import Replication

/// What clients do to a simulated cluster besides the first topic's producers and consumers. Drawn from the seed.
struct Traffic: Sendable {
    /// The partitions of each further topic that is there from the start.
    var moreTopics: [Int] = []
    /// `max.message.bytes` of each topic, in turn; nil: Kafka's own.
    var messageBytesMax: [Int?] = [nil]
    /// Clients that produce with sequence numbers over the wire, to all partitions.
    var idempotentProducers = 1
    /// Clients that fetch all partitions in sessions.
    var sessionConsumers = 1
    /// Clients that read all partitions in one rack, where there are several.
    var rackConsumers = 1
    /// Clients that make, change and delete topics of their own.
    var admins = 1
    /// Operations of one of them, at most.
    var adminOperationsMax = 40
    /// Between two of them, at most.
    var adminPause: Duration = .milliseconds(400)
    /// Chance that one only asks, any node, whether a topic could be made (0...1).
    var probeChance = 0.1
    /// What is done to the places of partitions and to nodes, at most, where there are more than three nodes.
    var movesMax = 10
    /// For each node, clients that ask it what the admins have made, whether it leads or not.
    var watchers = 0
    /// How long a client waits for an answer before it hangs up.
    var patience: Duration = .seconds(5)
    /// What is done with consumer groups.
    var groups = GroupTraffic()
    /// Clients that keep the state of keys in a compacted topic.
    var keyedProducers = 2
    /// Clients that write transactions to a topic of their own.
    var transactors = 0
    /// Whether as many consume-transform-produce clients run beside them.
    var hasTransformers = true
    /// Whether the nodes run a release that carries the participants of a transaction over to the next one.
    var carrying = Carrying.never
    /// For each node, clients that may only do what a rule allows, and as many that quotas slow down.
    var guests = 0
    /// Whether the first topics' records go to an archive.
    var isArchived = false
    /// How long tombstones stay in the compacted topic, in milliseconds.
    var tombstones = 0
    /// How long a disk stays full, at most.
    var fullMax: Duration = .seconds(2)

    enum Carrying {
        case never, untilUpgrade, always

        /// The feature levels that the last such release knows.
        static let levels: ClosedRange<Int16> = FeatureLevel.first...FeatureLevel.carriedParticipants.upperBound - 1
    }

    /// What is common to all: the fewest bytes that every topic takes in one batch.
    static let messageBytesLeast = 600

    /// None of these clients.
    static let none: Traffic = {
        var traffic = Traffic()
        (traffic.idempotentProducers, traffic.sessionConsumers, traffic.admins, traffic.movesMax) = (0, 0, 0, 0)
        (traffic.rackConsumers, traffic.keyedProducers) = (0, 0)
        return traffic
    }()

    mutating func draw(using random: inout SeededRandom) {
        moreTopics = (0..<([0, 1, 1, 2].randomElement(using: &random) ?? 1)).map { _ in Int.random(in: 1...2, using: &random) }
        messageBytesMax = (0...moreTopics.count).map { _ in
            [nil, Self.messageBytesLeast, 3000].randomElement(using: &random) ?? nil
        }
        idempotentProducers = Int.random(in: 0...2, using: &random)
        sessionConsumers = Int.random(in: 0...2, using: &random)
        admins = Int.random(in: 0...1, using: &random)
        adminOperationsMax = [10, 40].randomElement(using: &random) ?? 40
        groups.draw(using: &random)
        fullMax = .milliseconds([100, 1000, 3000].randomElement(using: &random) ?? 1000)
    }
}
