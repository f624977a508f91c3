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
    /// Whether the members of all groups but the first rejoin when they lose their coordinator, as Sarama and kafka-go do.
    var hasRejoiningMembers = false
    /// Clients that are the only member of their group and check offsets with a short retention (``OffsetKeeper``).
    var keepers = 1
    /// Clients that create, use and delete groups of their own.
    var admins = 1
    /// Whether as many clients reset and delete offsets, and check their history (``OffsetHistorian``).
    var checksHistory = false
    /// The longest session timeout of a member. A ``Distance`` adds to it.
    var sessionMax: Duration = .seconds(3)
    /// The probability, per step, that a running member crashes or leaves.
    var goingChance = 0.002
    /// The maximum number of operations per committer, keeper or admin. Bounds the duration of a run.
    var operationsMax = 200
    /// One entry for each group with members of the consumer protocol (``ConsumerGroupWorkload``).
    var consumerGroups: [ProtocolMix] = []
    /// See ``ShareGroupWorkload``.
    var hasShareGroups = false
    /// See ``StreamsGroupWorkload``.
    var hasStreamsGroup = false

    /// Broker settings for every node, with intervals short enough for a simulated run.
    static let settings = [
        "group.min.session.timeout.ms": "100", "offsets.retention.check.interval.ms": "1000",
        "group.consumer.session.timeout.ms": "\(ConsumerView.timeout.milliseconds)", "group.consumer.min.session.timeout.ms": "1000",
        "group.consumer.heartbeat.interval.ms": "700", "group.consumer.min.heartbeat.interval.ms": "100",
    ]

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

    func addClients(to world: SimulatedWorld) {
        let places = world.places
        let nodes = world.profile.nodes
        if hasShareGroups { world.add { index, _ in ShareGroupWorkload(index: index, world: world) } }
        for number in 0..<groups {
            let history = Self.history(of: "members-\(number)", in: world)
            history.hasRejoiningMembers = hasRejoiningMembers && number > 0
            // The first group uses a client id whose heartbeats the coordinator holds open. All members of a group share one client id.
            let name = number == 0 ? "aiokafka-0.14.0" : "simulated"
            for member in 0..<members {
                let instance = world.drawChance(staticChance) ? "static-\(number)-\(member)" : nil
                world.add {
                    SimulatedMember(index: $0, name: name, instance: instance, history: history, profile: world.profile, random: $1)
                }
            }
        }
        for number in 0..<committers {
            let history = Self.history(of: "simple-\(number / 2)", in: world)
            history.hasNonMembers = true
            world.add { OffsetCommitter(index: $0, history: history, traffic: self, nodes: nodes, random: $1) }
        }
        for _ in 0..<keepers {
            world.add { OffsetKeeper(index: $0, place: places[0], operationsMax: operationsMax, nodes: nodes, random: $1) }
        }
        for node in 0..<(readers > 0 && committers > 0 ? nodes : 0) {
            let history = Self.history(of: "simple-0", in: world)
            for _ in 0..<readers {
                world.add {
                    OffsetReader(index: $0, node: node, history: history, operationsMax: 4 * operationsMax, nodes: nodes, random: $1)
                }
            }
        }
        GroupAdmin.add(to: world)
        if world.profile.hasOffsetsTopic { world.add { OffsetsTopicOperator(index: $0, random: $1) } }
        if !consumerGroups.isEmpty { world.add { index, _ in ConsumerGroupWorkload(index: index, world: world) } }
        if hasStreamsGroup { world.add { index, _ in StreamsGroupWorkload(index: index, world: world) } }
    }

    private static func history(of name: String, in world: SimulatedWorld) -> GroupHistory {
        if let known = world.groupHistories[name] { return known }
        let created = GroupHistory(name: name, places: world.places)
        world.groupHistories[name] = created
        return created
    }
}
