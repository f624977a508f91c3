import ClusterMetadata
import Environment
import PeerCalls

/// What strikes the source in a ``Drill``.
enum DrillDisaster {
    /// One node starts from an older disk. It repairs itself, and nothing may be lost.
    case rollback
    /// The only replica of a partition is lost, and a recovery restarts it.
    case lostReplica
    /// Two of three disks are lost while the third node lags, and a recovery continues from that node.
    case lostMajority
    /// All nodes are lost, and a new cluster restores the archive.
    case restore
    /// The same, but the operator names the topics.
    case namedRestore

    /// By the last digit of the seed.
    static let sequences: [[DrillDisaster]] = [
        [.rollback, .lostReplica], [.rollback, .lostMajority], [.rollback, .restore], [.namedRestore],
        [.lostReplica, .restore], [.lostMajority, .namedRestore], [.restore, .lostMajority], [.namedRestore, .restore],
        [.lostReplica, .lostMajority], [.lostMajority, .lostMajority],
    ]
}

/// The topics and groups of a ``Drill``. All topics use tiered storage.
enum DrillNames {
    /// It has three replicas.
    static let orders = PairedPartition(topic: "orders", index: 0)
    /// It has one replica.
    static let mail = PairedPartition(topic: "mail", index: 0)
    static let deadLetters = PairedPartition(topic: "dlq.jobs", index: 0)
    /// The partitions that the applications write and read.
    static let partitions = [orders, mail]
    static let shareGroup = "workers"
    static let consumerGroup = "billing"
    static let subject = "orders-value"
}

/// Applications with schemas, a queue and committed offsets run on a cluster with an archive and a standby, through a sequence of
/// disasters. The last one is always the loss of the source, after which the standby is promoted. ``DrillCheck`` follows each.
final class Drill {
    /// The registry derives ids from the clock only after 2025, and simulated clocks start in 2023.
    private static let clockAdvance: Int64 = 4 * 365 * 86_400 * 1_000_000_000

    private let pair: ClusterPair
    private let ledger = DrillLedger()
    private let producers: [Deployment]
    /// The consumer group.
    private let readers: [Deployment]
    /// The members of both groups.
    private let consumers: [Deployment]
    /// The size of `orders` in the archive after the last flush.
    private var flushedBytes: Int64 = 0
    /// The topics that a recovery has restarted empty.
    private var emptiedTopics: Set<String> = []

    init(_ pair: ClusterPair) {
        self.pair = pair
        producers = DrillNames.partitions.map { [ledger] in Deployment(DrillProducer(to: $0, ledger, pair), pair) }
        readers = DrillNames.partitions.map { [ledger] in Deployment(DrillConsumer(of: $0, ledger, pair), pair) }
        consumers = readers + [Deployment(DrillWorker(ledger, pair), pair)]
    }

    private var source: DrillAdmin { DrillAdmin(of: pair.source, pair) }
    private var standby: MirrorAdministrator { MirrorAdministrator(of: pair.target, pair) }

    func run(_ disasters: [DrillDisaster]) throws(SimulationFailure) {
        try setUp()
        for disaster in disasters {
            try ArchiveCommands(source).catchUp()
            flushedBytes = ArchiveCommands(source).uploadedBytes(of: DrillNames.orders)
            try apply(.restart(pair.source), to: producers)
            try work()
            pair.note("disaster: \(disaster)")
            try strike(disaster)
            try work()
            try check(pair.source)
            pair.saw(.drill(DrillCoverage(survived: disaster)))
        }
        try promoteStandby()
        try work()
        try check(pair.target)
        pair.saw(.drill(.standbyPromoted))
    }

    // MARK: - Normal operation

    private func setUp() throws(SimulationFailure) {
        for cluster in pair.clusters { try start(cluster) }
        try source.createTiered(DrillNames.orders, replicas: 3)
        try source.createTiered(DrillNames.mail, replicas: 1)
        try source.createTiered(DrillNames.deadLetters, replicas: 3, configs: ["errors.deadletterqueue.group.enable": "true"])
        let deadLetters = [
            ConfigUpdate(name: "errors.deadletterqueue.topic.name", value: DrillNames.deadLetters.topic),
            ConfigUpdate(name: "errors.deadletterqueue.copy.record.enable", value: "true"),
        ]
        try source.configure(deadLetters, ofGroup: DrillNames.shareGroup)
        var link = LinkSettings()
        link.bootstrap = pair.source.addresses
        link.topics = [".*"]
        link.forwardsWrites = false
        try standby.perform(.create(link: MirrorAdministrator.link, settings: link, isDryRun: false))

        // Both groups start at the end of the log, as they do by default. They exist once they have got a record.
        try apply(.restart(pair.source), to: consumers + producers)
        try pair.wait(for: "both groups to read both partitions") { ledger.hasEveryGroupStarted }
        try standby.awaitStatus("both groups") { $0.groups.count { $0.topics.count == DrillNames.partitions.count } == 2 }
        try pair.run(for: .milliseconds(1500))
        ledger.beginEra()
        try check(pair.source)
    }

    private func start(_ cluster: LinkedCluster) throws(SimulationFailure) {
        for node in cluster.world.nodes { node.clock.setWall(by: Self.clockAdvance) }
        cluster.world.queue.isCalm = cluster === pair.source
        try pair.wait(for: "the \(cluster) to start") {
            HealthTruth.newestImage(in: cluster.world).featureLevel == FeatureLevel.known.upperBound
                && cluster.world.nodes.allSatisfy { $0.alive?.isOpen ?? false }
        }
    }

    /// Lets the applications work under the seed's faults, and then without. Each producer changes its schema meanwhile.
    private func work() throws(SimulationFailure) {
        let queue = pair.source.world.queue
        let wasCalm = pair.source.world.queue.isCalm
        queue.isCalm = wasCalm && !pair.profile.sites.contains(.source)
        pair.faults.strikeSites(within: .milliseconds(500))
        try awaitCalm()
        queue.isCalm = wasCalm
        try awaitRecords(2 * DrillProducer.recordsPerSchema, of: producers)
    }

    private func awaitCalm() throws(SimulationFailure) {
        try pair.wait(for: "all nodes to run") {
            pair.now >= pair.faults.calmAt && pair.clusters.flatMap(\.world.nodes).allSatisfy { $0.alive?.isOpen ?? $0.staysDown }
        }
    }

    private func awaitRecords(_ count: Int, of producers: [Deployment]) throws(SimulationFailure) {
        let goals = producers.map { $0.application.progress + count }
        try pair.wait(atMost: .seconds(90)) {
            zip(producers, goals).first { $0.application.progress < $1 }.map { "\($0.0.summary) makes no progress" }
        }
    }

    private func apply(_ change: Deployment.Change, to deployments: [Deployment]) throws(SimulationFailure) {
        for deployment in deployments { deployment.apply(change) }
        try pair.wait(while: { deployments.first { $0.pending != nil }.map { "\($0.summary) cannot finish its work" } })
    }

    private func check(_ cluster: LinkedCluster) throws(SimulationFailure) {
        try apply(.stop, to: producers)
        try DrillCheck(ledger, DrillAdmin(of: cluster, pair)).run()
    }

    // MARK: - Disasters

    private func strike(_ disaster: DrillDisaster) throws(SimulationFailure) {
        let disks = DiskLoss(source, ledger)
        try disks.awaitRepair()
        switch disaster {
        case .rollback: try disks.rollBackNode()
        case .lostReplica: try recover { () throws(SimulationFailure) in try disks.loseOnlyReplica() }
        case .lostMajority: try recover { () throws(SimulationFailure) in try disks.loseMajority(meanwhile: outrunSurvivor) }
        case .restore: try restore([])
        case .namedRestore: try restore(DrillNames.partitions.map(\.topic))
        }
    }

    /// The survivor misses a schema and records, which the groups and the standby get.
    private func outrunSurvivor() throws(SimulationFailure) { try awaitRecords(2 * DrillProducer.recordsPerSchema, of: [producers[0]]) }

    /// In every second hundred of seeds the consumer group is stopped meanwhile, and has only its committed offsets to go by.
    private func recover(from loss: () throws(SimulationFailure) -> DrillRecovery) throws(SimulationFailure) {
        let stopsReaders = !(pair.profile.seed / 100).isMultiple(of: 2)
        if stopsReaders { try apply(.stop, to: readers) }
        let recovery = try loss()
        if !emptiedTopics.isDisjoint(with: recovery.lostTopics) { pair.saw(.drill(.emptyRestartRepeated)) }
        emptiedTopics.formUnion(recovery.lostTopics)
        guard stopsReaders else { return }
        // New records take the lost offsets.
        try awaitRecords(1, of: producers)
        try recovery.lowerOffsets()
        try apply(.restart(pair.source), to: readers)
    }

    private func loseSource() throws(SimulationFailure) {
        // Calm nodes would start again.
        pair.source.world.queue.isCalm = false
        pair.source.powerOff()
        try apply(.kill, to: producers + consumers)
        ledger.beginEra()
    }

    /// The operator accepts no loss beyond what was not uploaded, so every restored record must have its schema.
    private func restore(_ topics: [String]) throws(SimulationFailure) {
        // The worst moment is just after the upload of a record with a new schema.
        try pair.wait(atMost: ArchiveCommands.uploadTimeMax) {
            ArchiveCommands(source).uploadedBytes(of: DrillNames.orders) > flushedBytes ? nil : "no new record is uploaded"
        }
        try loseSource()
        pair.replaceSource()
        // The record of commits would begin without the archived records.
        pair.source.stopObserving()
        try start(pair.source)
        try ArchiveCommands(source).restore(topics)
        let restored = try source.read(DrillNames.orders).compactMap(\.schemaID)
        if restored.contains(where: ledger.isRecent) { pair.saw(.drill(.recordOfRecentSchemaRestored)) }
        try apply(.restart(pair.source), to: consumers + producers)
    }

    /// A link copies no schemas, so the operator has imported them, as the manual says.
    private func promoteStandby() throws(SimulationFailure) {
        try apply(.restart(pair.source), to: producers)
        try awaitRecords(1, of: producers)
        try loseSource()
        try DrillAdmin(of: pair.target, pair).importSchemas(ledger.schemas)
        try standby.promote { $0.isForced = true }
        ledger.acceptLossOfRecords(in: DrillNames.partitions)
        try apply(.restart(pair.target), to: consumers + producers)
    }
}
