import ClusterMetadata
import Environment
import KafkaRecords
import Node
import PeerCalls

/// The topics that every scenario starts with.
enum MirrorTopics {
    static let orders = [PairedPartition(topic: "orders", index: 0), PairedPartition(topic: "orders", index: 1)]
    /// Compacted.
    static let table = PairedPartition(topic: "table", index: 0)
    /// Its first records are deleted before the link exists.
    static let trimmed = PairedPartition(topic: "trimmed", index: 0)
    static let initial = orders + [table, trimmed]
}

/// A source with running applications and a mirror of it, and the moves that the scenarios share.
final class MirrorStage {
    static let groupNames = ["classic", "modern"]

    let pair: ClusterPair
    let checks: OutcomeCheck
    let groups = groupNames.map(MovingGroupHistory.init)
    let producers: [Deployment]
    let transactor: Deployment
    let members: [Deployment]
    let reader: Deployment
    /// All mirrored partitions.
    var partitions = MirrorTopics.initial
    private var writerCount = 0

    init(_ pair: ClusterPair) throws(SimulationFailure) {
        self.pair = pair
        checks = OutcomeCheck(pair)
        producers = [MirrorTopics.initial, [MirrorTopics.orders[0], MirrorTopics.table]].enumerated().map {
            Deployment(MovingProducer("producer-\($0)", to: $1, pair), pair)
        }
        transactor = Deployment(MovingTransactor("transactor", pair), pair)
        members = groups.flatMap { group in
            (0..<pair.random.pick(1, 2)).map {
                Deployment(MovingMember("\(group.name)-\($0)", of: group, isClassic: group.name == "classic", pair), pair)
            }
        }
        reader = Deployment(CheckpointingReader("reader", of: MirrorTopics.orders[0], pair), pair)
        try fillSource()
        try createLink()
    }

    var source: LinkedCluster { pair.source }
    var target: LinkedCluster { pair.target }
    var applications: [Deployment] { producers + [transactor, reader] + members }

    func members(outside cluster: LinkedCluster) -> [Deployment] { members.filter { $0.application.client.cluster !== cluster } }

    func admin(_ cluster: LinkedCluster) -> MirrorAdministrator { MirrorAdministrator(of: cluster, pair) }

    private func fillSource() throws(SimulationFailure) {
        try pair.wait(for: "both clusters to start") {
            pair.clusters.allSatisfy { $0.metadata.isFormed && $0.world.nodes.allSatisfy { $0.alive?.isOpen ?? false } }
        }
        try admin(source).createTopic("orders", partitions: 2)
        try admin(source).createTopic("trimmed")
        try admin(source).createTopic(
            "table", settings: ["cleanup.policy": "compact", "segment.ms": "200", "min.cleanable.dirty.ratio": "0"])
        try apply(.restart(source), to: applications)
        try write(2, to: MirrorTopics.trimmed, in: source)
        try admin(source).trim(MirrorTopics.trimmed, before: source.log(MirrorTopics.trimmed).end - pair.random.pick(0, 1))
        try pair.run(for: .milliseconds(700))
    }

    private func createLink() throws(SimulationFailure) {
        var settings = LinkSettings()
        settings.bootstrap = source.addresses
        settings.topics = [".*"]
        settings.excludedTopics = ["private"]
        settings.bytesPerSecond = pair.random.pick(0, 0, 200_000)
        settings.forwardsWrites = pair.profile.scenario != .failover || pair.random.chance(0.6)
        pair.faults.begin(.creating, window: .milliseconds(100))
        try admin(target).perform(.create(link: MirrorAdministrator.link, settings: settings, isDryRun: false))
        try awaitTopics(in: target)
        pair.faults.begin(.copying)
        try awaitCopy(in: target)
        try checks.checkEpochs(partitions, in: target)
    }

    // MARK: - Applications

    func apply(_ change: Deployment.Change, to deployments: [Deployment]) throws(SimulationFailure) {
        for deployment in deployments { deployment.apply(change) }
        try pair.wait(while: { deployments.first { $0.pending != nil }.map { "\($0.summary) cannot finish its work" } })
    }

    /// Moves applications one at a time.
    /// - Parameter mayKeepRunning: whether some follow their bootstrap name instead of restarting.
    func roll(_ deployments: [Deployment], to cluster: LinkedCluster, mayKeepRunning: Bool = false) throws(SimulationFailure) {
        for deployment in deployments.shuffled(using: &pair.random) {
            try apply(mayKeepRunning && pair.random.chance(0.5) ? .redirect(cluster) : .restart(cluster), to: [deployment])
            try pair.run(for: pair.random.duration(upTo: .milliseconds(200)))
        }
    }

    func awaitProgress(of deployments: [Deployment]) throws(SimulationFailure) {
        let goals = deployments.map { $0.application.progress + 2 }
        try pair.wait(while: { zip(deployments, goals).first { $0.application.progress < $1 }.map { "\($0.0.summary) makes no progress" } })
    }

    /// Runs a new producer until at least so many batches are acknowledged.
    func write(_ batches: Int, to partition: PairedPartition, in cluster: LinkedCluster) throws(SimulationFailure) {
        writerCount += 1
        let writer = Deployment(MovingProducer("writer-\(writerCount)", to: [partition], pair), pair)
        writer.apply(.restart(cluster))
        try pair.wait(for: "the writes of \(writer.summary)") { writer.application.progress >= batches }
        try apply(.stop, to: [writer])
    }

    /// Moves the groups, the reader and these producers to a mirror.
    /// - Parameter mayLeaveGroup: whether one group sometimes stays where it is.
    func moveClients(_ producers: [Deployment], to mirror: LinkedCluster, mayLeaveGroup: Bool = false) throws(SimulationFailure) {
        let staying = mayLeaveGroup && pair.random.chance(0.5) ? Self.groupNames.randomElement(using: &pair.random) : nil
        let members = members(outside: mirror).filter { staying.map($0.application.client.name.hasPrefix) != true }
        try roll(producers + [reader], to: mirror, mayKeepRunning: true)
        pair.faults.begin(.forwarding)
        try awaitProgress(of: producers + [reader])
        pair.faults.begin(.movingGroups, window: .milliseconds(600))
        try roll(members, to: mirror)
        try awaitProgress(of: members)
    }

    /// Without faults, no write may wait for 2 s while `change` runs.
    func limitingPause(_ change: () throws(SimulationFailure) -> Void) throws(SimulationFailure) {
        let writers = producers.compactMap { $0.application as? MovingProducer }
        for writer in writers { writer.longestWait = .zero }
        try change()
        try awaitProgress(of: producers)
        guard pair.profile.sites.isEmpty, let pause = writers.map(\.longestWait).max() else { return }
        pair.note("writes paused for \(pause.milliseconds) ms")
        pair.reached(.pauseMeasured)
        guard pause < .seconds(2) else { throw SimulationFailure(.liveness, "writes paused for \(pause.milliseconds) ms") }
    }

    // MARK: - Waiting

    func awaitCalm() throws(SimulationFailure) {
        try pair.wait(for: "all nodes to run") {
            pair.now >= pair.faults.calmAt && pair.clusters.flatMap(\.world.nodes).allSatisfy { $0.alive?.isOpen ?? $0.staysDown }
        }
    }

    func awaitTopics(in mirror: LinkedCluster) throws(SimulationFailure) {
        for partition in partitions {
            try pair.wait(for: "a mirror of \(partition) on the \(mirror)") {
                mirror.group(of: partition) != nil && mirror.phase(of: partition.topic) == .copying
            }
            guard source.metadata.topics[partition.topic]?.id == target.metadata.topics[partition.topic]?.id else {
                throw SimulationFailure(.safety, "the mirror of \(partition.topic) has another topic id")
            }
        }
    }

    /// Waits until a mirror has what the other cluster has now.
    func awaitCopy(in mirror: LinkedCluster) throws(SimulationFailure) {
        for (partition, end) in partitions.map({ ($0, pair.other(than: mirror).log($0).end) }) {
            try pair.wait(for: "the \(mirror) to copy \(partition) up to offset \(end)") { mirror.log(partition).end >= end }
        }
    }

    /// Stops the applications, and checks the cluster that has all records.
    /// - Returns: whether a forced promotion has torn a transaction.
    @discardableResult
    func finish(in home: LinkedCluster) throws(SimulationFailure) -> Bool {
        try apply(.stop, to: producers + [transactor] + members)
        try awaitCalm()
        let hasTorn = try checks.checkRecords(partitions, in: home)
        try checks.checkEpochs(partitions, in: home)
        if let consumer = reader.application as? CheckpointingReader {
            let log = home.log(consumer.partition)
            try pair.wait(for: "\(reader.summary) to reach the end") { consumer.position == log.end }
            guard consumer.batches.flatMap(\.records) == log.records else {
                throw SimulationFailure(
                    .safety, "a consumer with its own offsets has not read exactly the records of \(consumer.partition)")
            }
        }
        return hasTorn
    }
}
