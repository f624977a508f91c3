import ClusterMetadata
import Environment
import KafkaProtocol
import PeerCalls

/// What the operator does in a ``MirrorSimulation``. The last digit of the seed selects it.
enum MirrorScenario: Equatable {
    case missedTombstones
    case cutOver, goingBack, goingBackAfterPromotion, reversal, failover
    case sourceDownAndSlow, sourceTruncated, sourceRecreated, sourceExpired
    case drill([DrillDisaster])

    /// The seeds from this one on are drills, so that the runs of the earlier ones stay the same.
    static let firstDrillSeed: UInt64 = 100_000

    private static let migrations: [MirrorScenario] = [
        .missedTombstones, .cutOver, .goingBack, .goingBackAfterPromotion, .reversal, .failover, .sourceDownAndSlow, .sourceTruncated,
        .sourceRecreated, .sourceExpired,
    ]

    init(seed: UInt64) {
        let digit = Int(seed % 10)
        self = seed < Self.firstDrillSeed ? Self.migrations[digit] : .drill(DrillDisaster.sequences[digit])
    }

    func run(on pair: ClusterPair) throws(SimulationFailure) {
        switch self {
        case .drill(let disasters): try Drill(pair).run(disasters)
        case .cutOver: try PlannedMove(MirrorStage(pair)).cutOver()
        case .goingBack: try PlannedMove(MirrorStage(pair)).goBack()
        case .goingBackAfterPromotion: try PlannedMove(MirrorStage(pair)).goBackAfterPromotion()
        case .reversal: try PlannedMove(MirrorStage(pair)).reverse()
        case .failover: try Disaster(MirrorStage(pair)).run()
        case .sourceDownAndSlow: try TroubledSource(MirrorStage(pair)).goDownAndSlow()
        case .sourceTruncated: try TroubledSource(MirrorStage(pair)).truncate()
        case .sourceRecreated: try TroubledSource(MirrorStage(pair)).recreate()
        case .sourceExpired: try TroubledSource(MirrorStage(pair)).expire()
        case .missedTombstones: try TroubledSource(MirrorStage(pair)).removeTombstones()
        }
    }
}

/// The scenarios in which nothing may be lost or duplicated.
struct PlannedMove {
    private let stage: MirrorStage
    private let pair: ClusterPair
    private let (source, target): (LinkedCluster, LinkedCluster)
    private let link = MirrorAdministrator.link

    init(_ stage: MirrorStage) {
        self.stage = stage
        pair = stage.pair
        source = stage.source
        target = stage.target
    }

    func cutOver() throws(SimulationFailure) {
        try expectDryRunToObject()
        try stage.moveClients(stage.producers, to: target, mayLeaveGroup: true)
        try promote()
        try stage.roll(stage.members(outside: target), to: target)
        try stage.apply(.restart(target), to: [stage.transactor])
        try stage.awaitProgress(of: stage.applications)
        try stage.finish(in: target)
        // A fault can leave a forwarded request that reaches the source late, and looks like a forgotten producer's.
        if pair.profile.sites.isEmpty { try stage.checks.expectNoProblem(in: target) }

        pair.faults.begin(.watching)
        try stage.write(1, to: MirrorTopics.trimmed, in: source)
        try stage.checks.expectProblem(about: MirrorTopics.trimmed.topic, in: target)
        pair.reached(.forgottenProducerReported)

        try stage.admin(target).perform(.delete(link: link, deletesTopics: false, isDryRun: false))
        try stage.write(1, to: MirrorTopics.trimmed, in: target)
        try stage.checks.expectNoProblem(in: target)
    }

    private func expectDryRunToObject() throws(SimulationFailure) {
        try stage.admin(target).awaitStatus("the members on the source") { $0.groups.count { !$0.sourceMembers.isEmpty } == 2 }
        let reply = try stage.admin(target).attempt(.promote(link: link, topics: [], options: PromotionOptions()))
        guard reply?.code != ErrorCode.none, stage.partitions.allSatisfy({ target.phase(of: $0.topic) == .copying }) else {
            throw SimulationFailure(.safety, "a dry run accepts or starts a promotion while all applications use the source")
        }
    }

    private func promote() throws(SimulationFailure) {
        try stage.apply(.stop, to: [stage.transactor])
        try stage.limitingPause { () throws(SimulationFailure) in
            if pair.random.chance(0.3) {
                try stage.admin(target).promote(["table"])
                guard target.phase(of: "orders") == .copying else { throw SimulationFailure(.safety, "the wrong topic was promoted") }
            }
            try stage.admin(target).promote { $0.ignoresClients = !stage.members(outside: target).isEmpty }
        }
        if let left = stage.partitions.first(where: { target.phase(of: $0.topic) != .promoted }) {
            throw SimulationFailure(.safety, "the promotion has succeeded without \(left.topic)")
        }
    }

    func goBack() throws(SimulationFailure) {
        try changeTopics()
        try stage.moveClients(stage.producers, to: target)
        try stage.apply(.stop, to: stage.members)
        pair.faults.begin(.goingBack, window: .milliseconds(100))
        try stage.admin(target).perform(.revert(link: link, cancels: false, isDryRun: false))
        try stage.roll(stage.members + stage.producers + [stage.reader], to: source)
        try stage.awaitProgress(of: stage.applications)
        try stage.finish(in: source)
        try stage.checks.checkMirror(stage.partitions, in: target)
        try stage.checks.checkRecords(stage.partitions, in: target)
        try stage.checks.expectNoProblem(in: target)
    }

    /// New topics, partitions, settings and log start offsets must follow.
    private func changeTopics() throws(SimulationFailure) {
        let admin = stage.admin(source)
        let trimmed = MirrorTopics.trimmed
        try admin.createTopic("private")
        try admin.createTopic("later")
        try admin.grow(trimmed.topic, to: 2)
        try admin.set("max.message.bytes", to: "50000", of: "orders")
        try admin.trim(trimmed, before: target.log(trimmed).end)
        for added in [PairedPartition(topic: "later", index: 0), PairedPartition(topic: trimmed.topic, index: 1)] {
            try stage.write(1, to: added, in: source)
            stage.partitions.append(added)
        }
        try stage.awaitTopics(in: target)
        try pair.wait(for: "a changed setting") { target.metadata.topics["orders"]?.configs["max.message.bytes"] == "50000" }
        guard target.metadata.topics["private"] == nil else { throw SimulationFailure(.safety, "an excluded topic is mirrored") }
    }

    /// New records go to the source through Produce, which can make neither markers nor gaps. So this topic gets none.
    func goBackAfterPromotion() throws(SimulationFailure) {
        try stage.moveClients(stage.producers, to: target)
        try stage.apply(.stop, to: [stage.transactor])
        try stage.admin(target).promote(["orders"])
        try stage.awaitProgress(of: stage.producers + stage.members)
        try stage.apply(.stop, to: stage.producers + stage.members + [stage.reader])
        try stage.awaitCalm()
        let revert = MirrorOperation.revert(link: link, cancels: false, isDryRun: false)
        let hasDiverged = MirrorTopics.orders.contains {
            !target.log($0).batches.map(\.bytes).starts(with: source.log($0).batches.map(\.bytes))
        }
        guard !hasDiverged else { return try stage.checks.expectProblem(about: "orders", in: target) }
        try stage.admin(target).perform(revert)
        try stage.admin(target).awaitStatus("that records and groups have gone back") { status in
            status.topics.allSatisfy { $0.lagRecords == 0 } && status.groups.count { $0.state == .idle && !$0.hasFailed } == 2
        }
        try stage.roll(stage.members + stage.producers + [stage.transactor], to: source)
        try stage.awaitProgress(of: stage.members + stage.producers + [stage.transactor])
        try stage.apply(.stop, to: stage.applications)
        try stage.awaitCalm()
        try stage.checks.checkRecords(stage.partitions, in: source)
    }

    /// Reverses the link once or twice. One producer stays where it is, so its writes are forwarded afterwards.
    func reverse() throws(SimulationFailure) {
        var home = source
        for _ in 0..<pair.random.pick(1, 2) {
            let former = home
            let next = pair.other(than: home)
            try stage.moveClients([stage.producers[1]], to: next, mayLeaveGroup: true)
            try stage.apply(.stop, to: [stage.transactor])
            try stage.limitingPause { () throws(SimulationFailure) in try stage.admin(next).reverse() }
            try stage.awaitTopics(in: former)
            try stage.apply(.restart(next), to: [stage.transactor])
            try stage.awaitProgress(of: stage.applications)
            home = next
        }
        try stage.roll(stage.members(outside: home), to: home)
        try stage.awaitProgress(of: stage.members)
        try stage.finish(in: home)
        try stage.checks.checkMirror(stage.partitions, in: pair.other(than: home))
        try stage.checks.checkEpochs(stage.partitions, in: pair.other(than: home))
        for cluster in pair.clusters { try stage.checks.expectNoProblem(in: cluster) }
    }
}
