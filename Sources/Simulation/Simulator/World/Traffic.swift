import Environment

/// The workload of a simulation, apart from the first topic's producers and consumers. Drawn from the seed.
struct Traffic: Sendable {
    /// The partition count of each additional initial topic.
    var moreTopics: [Int] = []
    /// The `max.message.bytes` of each topic, used cyclically; nil means Kafka's default.
    var messageBytesMax: [Int?] = [nil]
    /// Idempotent producers that write to all partitions over the Kafka protocol.
    var idempotentProducers = 1
    /// Like the Java producer, these limit their requests for each connection, and follow a new leader without waiting for the old.
    var hasWindowPerConnection = false
    /// Clients that fetch all partitions with fetch sessions.
    var sessionConsumers = 1
    /// Clients that fetch all partitions from replicas in one rack. Only in clusters with several nodes.
    var rackConsumers = 1
    /// Clients that create, change and delete topics of their own.
    var admins = 1
    /// The maximum number of operations per admin.
    var adminOperationsMax = 40
    /// The longest pause between two operations of an admin.
    var adminPause: Duration = .milliseconds(400)
    /// The probability that an admin's operation is a CreateTopics with `validate_only`, sent to any node (0...1).
    var probeChance = 0.1
    /// The maximum number of reassignments and node state changes. Only in clusters with more than three nodes.
    var movesMax = 10
    /// Clients per node that ask that node whether the admins' topics exist, whether or not it is the controller.
    var watchers = 0
    /// How long a client waits for a response before it disconnects.
    var patience: Duration = .seconds(5)
    /// The consumer group workload.
    var groups = GroupTraffic()
    /// Clients that set and delete keys in a compacted topic.
    var keyedProducers = 2
    /// Clients that write transactions to a topic of their own.
    var transactors = 0
    /// Whether as many consume-transform-produce clients run beside them.
    var hasTransformers = true
    /// Clients per node that are subject to ACLs. The same number are subject to quotas.
    var guests = 0
    /// Whether the initial topics use tiered storage.
    var isArchived = false
    /// Whether the world replaces the limits of the archive by small ones.
    var shrinksArchiveLimits = true
    /// How long tombstones stay in the compacted topic, in milliseconds.
    var tombstones = 0
    /// How long a disk stays full, at most.
    var fullMax: Duration = .seconds(2)

    /// The smallest `max.message.bytes` of any topic.
    static let messageBytesLeast = 600

    /// None of these clients.
    static let none: Traffic = {
        var traffic = Traffic()
        traffic.idempotentProducers = 0
        traffic.sessionConsumers = 0
        traffic.admins = 0
        traffic.movesMax = 0
        traffic.rackConsumers = 0
        traffic.keyedProducers = 0
        return traffic
    }()

    /// Request timeouts that are shorter than some or all of a node's waits.
    static let shortTimeouts: [Duration] = [50, 100, 250, 600, 1500].map { .milliseconds($0) }

    mutating func shortenTimeouts(seed: UInt64) { patience = Self.shortTimeouts[Int(seed / 10 % UInt64(Self.shortTimeouts.count))] }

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
