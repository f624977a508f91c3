import Environment

/// The consumer group workload of a simulation. Drawn from the seed.
struct GroupTraffic: Sendable {
    /// The number of groups with members. Each has `members` clients.
    var groups = 1
    var members = 3
    /// Clients that commit and fetch the offsets of a shared group without being members.
    var committers = 2
    /// Clients per node that fetch the first committers' offsets from that node, whether or not it is the coordinator.
    var readers = 0
    /// The longest pause between two operations of a committer or reader.
    var committerPause: Duration = .milliseconds(60)
    /// The probability that a member is static (0...1).
    var staticChance = 0.3
    /// Clients that are the only member of their group and check offsets with a short retention (``OffsetKeeper``).
    var keepers = 1
    /// Clients that create, use and delete groups of their own.
    var admins = 1
    /// Whether as many clients reset and delete offsets, and check their history (``OffsetHistorian``).
    var checksHistory = false
    /// The longest session timeout of a member.
    var sessionMax: Duration = .seconds(3)
    /// The probability, per step, that a running member crashes or leaves.
    var goingChance = 0.002
    /// The maximum number of operations per committer, keeper or admin. Bounds the duration of a run.
    var operationsMax = 200

    /// Broker settings for every node, with intervals short enough for a simulated run.
    static let settings = ["group.min.session.timeout.ms": "100", "offsets.retention.check.interval.ms": "1000"]

    mutating func draw(using random: inout SeededRandom) {
        groups = Int.random(in: 0...2, using: &random)
        members = Int.random(in: 1...4, using: &random)
        committers = Int.random(in: 0...3, using: &random)
        keepers = Int.random(in: 0...1, using: &random)
        admins = Int.random(in: 0...1, using: &random)
        checksHistory = admins > 0 && committers.isMultiple(of: 2)
        sessionMax = .milliseconds([700, 3000].randomElement(using: &random) ?? 3000)
        goingChance = [0, 0.001, 0.005].randomElement(using: &random) ?? 0.001
    }
}
