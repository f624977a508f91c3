import ClusterMetadata
import Environment
import KafkaProtocol
import KafkaRecords
import PeerCalls
import Storage

/// The scenarios in which the source cannot deliver. Only the partitions concerned may stop, and the health verdict must name them.
struct TroubledSource {
    private let stage: MirrorStage
    private let pair: ClusterPair
    private let (source, target): (LinkedCluster, LinkedCluster)
    private let victim = MirrorTopics.trimmed

    init(_ stage: MirrorStage) {
        self.stage = stage
        pair = stage.pair
        source = stage.source
        target = stage.target
    }

    func goDownAndSlow() throws(SimulationFailure) {
        try moveReaderAheadOfMirror()
        try stage.roll([stage.producers[0]], to: target)
        try stage.apply(.stop, to: stage.members)
        source.powerOff()
        try stage.checks.expectProblem(about: MirrorAdministrator.link, in: target)
        try expectPromotionToFail()
        source.powerOn()

        pair.network.extraDelay = .milliseconds(200)
        try stage.awaitProgress(of: stage.producers + [stage.reader])
        try stage.awaitCopy(in: target)
        pair.network.extraDelay = .zero
        try stage.finish(in: source)
        try stage.checks.checkMirror(stage.partitions, in: target)
        try stage.checks.expectNoProblem(in: target)
    }

    /// The reader has read further than the mirror knows of. It must wait there, and keep its position.
    private func moveReaderAheadOfMirror() throws(SimulationFailure) {
        guard let reader = stage.reader.application as? CheckpointingReader else { return }
        pair.network.cut()
        let end = source.log(reader.partition).end
        try pair.wait(for: "the reader to pass the mirror") { reader.position > end }
        try stage.roll([stage.reader], to: target, mayKeepRunning: true)
        try pair.run(for: .milliseconds(500))
        pair.network.restore()
    }

    func truncate() throws(SimulationFailure) {
        try stopApplications()
        // Producer ids follow the clock, and a young cluster's first blocks run ahead of it. No real restore is that quick.
        try pair.run(for: .seconds(6))
        let disks = source.world.nodes.map { $0.disk.snapshot() }
        let kept = source.log(victim).end
        try stage.write(3, to: victim, in: source)
        try stage.awaitCopy(in: target)
        let lost = source.log(victim).records.filter { $0.offset >= kept }
        try pair.run(for: .seconds(2))
        try expectStop(of: victim) { () throws(SimulationFailure) in
            source.rollBack(to: disks)
            // The source's log may grow past the mirror's end, so that only the epochs reveal the truncation.
            try stage.write(pair.random.pick(1, 10), to: victim, in: source)
        }
        try stage.checks.checkSaved(lost, of: victim, in: target)
    }

    func recreate() throws(SimulationFailure) {
        try stopApplications()
        try expectStop(of: victim) { () throws(SimulationFailure) in
            try stage.admin(source).deleteTopic(victim.topic)
            try stage.admin(source).createTopic(victim.topic)
            try stage.write(pair.random.pick(1, Int(target.log(victim).end) + 1), to: victim, in: source)
        }
    }

    /// The source deletes records before they are copied. The mirror would have deleted them too, so it continues by itself.
    func expire() throws(SimulationFailure) {
        try stopApplications()
        pair.network.cut()
        try stage.write(3, to: victim, in: source)
        try stage.admin(source).trim(victim, before: source.log(victim).end - pair.random.pick(0, 1))
        pair.network.restore()
        pair.faults.strikeSites(within: .milliseconds(200))
        try stage.checks.checkMirror([victim], in: target)
        try stage.write(1, to: victim, in: source)
        try stage.awaitCalm()
        try stage.checks.checkMirror(stage.partitions, in: target)
        try stage.checks.checkEpochs([victim], in: target)
        try stage.checks.expectNoProblem(in: target)
    }

    /// Compaction removes a tombstone before the mirror has read it.
    func removeTombstones() throws(SimulationFailure) {
        let table = MirrorTopics.table
        try stopApplications()
        try stage.admin(source).set("delete.retention.ms", to: "1500", of: table.topic)
        try pair.wait(for: "a changed setting") { target.metadata.topics[table.topic]?.configs["delete.retention.ms"] == "1500" }
        try expectStop(of: table, cutsLink: true) { () throws(SimulationFailure) in
            try stage.write(10, to: table, in: source)
            try pair.run(for: .seconds(2))
            try stage.write(10, to: table, in: source)
            try pair.run(for: .milliseconds(500))
        }
    }

    private func stopApplications() throws(SimulationFailure) {
        try stage.finish(in: source)
        try stage.apply(.stop, to: [stage.reader])
        try stage.checks.checkMirror(stage.partitions, in: target)
    }

    private func expectPromotionToFail() throws(SimulationFailure) {
        var options = PromotionOptions()
        options.isDryRun = false
        options.ignoresClients = true
        let reply = try stage.admin(target).attempt(.promote(link: MirrorAdministrator.link, topics: [], options: options))
        guard reply?.code != ErrorCode.none else { throw SimulationFailure(.safety, "an incomplete mirror was promoted without force") }
    }

    private func expectStop(
        of partition: PairedPartition, cutsLink: Bool = false, after damage: () throws(SimulationFailure) -> Void
    ) throws(SimulationFailure) {
        let log = target.log(partition)
        let isCut = cutsLink || pair.random.chance(0.5)
        let start = log.start
        let end = log.end
        if isCut { pair.network.cut() }
        try damage()
        if isCut { pair.network.restore() }
        pair.faults.begin(.stopped)
        try stage.admin(target).awaitStatus("that only \(partition.topic) has stopped") { status in
            status.topics.filter { $0.state == "stopped" }.map(\.name) == [partition.topic]
        }
        try stage.checks.expectProblem(about: partition.topic, in: target)
        try expectPromotionToFail()
        try stage.write(1, to: MirrorTopics.orders[0], in: source)
        try stage.checks.checkMirror(MirrorTopics.orders, in: target)
        guard target.log(partition) === log, (log.start, log.end) == (start, end) else {
            throw SimulationFailure(.safety, "the stopped mirror of \(partition) has changed")
        }

        if partition == MirrorTopics.table { try stage.admin(source).set("delete.retention.ms", to: "600000", of: partition.topic) }
        pair.faults.begin(.recopying)
        if pair.profile.scenario == .sourceRecreated {
            try stage.admin(target).deleteTopic(partition.topic)
        } else {
            try stage.admin(target).perform(.recopy(link: MirrorAdministrator.link, topics: [partition.topic], isDryRun: false))
        }
        try stage.write(1, to: partition, in: source)
        try stage.awaitCalm()
        try stage.checks.checkMirror(stage.partitions, in: target)
        if pair.profile.scenario != .sourceRecreated { try stage.checks.checkEpochs([partition], in: target) }
        try stage.checks.expectNoProblem(in: target)
        pair.reached(.copiedAfresh)
    }
}
