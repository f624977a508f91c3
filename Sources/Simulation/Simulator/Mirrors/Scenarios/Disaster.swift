import ClusterMetadata
import Environment
import KafkaRecords
import PeerCalls

/// The source is lost while all applications work, and the mirror is promoted by force. Later, the source returns as a mirror.
struct Disaster {
    private let stage: MirrorStage
    private let pair: ClusterPair
    private let (source, target): (LinkedCluster, LinkedCluster)

    init(_ stage: MirrorStage) {
        self.stage = stage
        pair = stage.pair
        source = stage.source
        target = stage.target
    }

    func run() throws(SimulationFailure) {
        if target.metadata.mirrors.links[0].settings.forwardsWrites { try stage.roll([stage.producers[0]], to: target) }
        try loseSource()
        let survivors = stage.producers + [stage.reader]
        // The bootstrap name may change before or after the promotion.
        if pair.random.chance(0.5) { try stage.apply(.redirect(target), to: survivors) }
        let reply = try stage.admin(target).promote { $0.isForced = true }
        guard reply.findings.contains(where: { $0.code == "estimated-loss" }) else {
            throw SimulationFailure(.safety, "a forced promotion does not estimate its loss")
        }
        try noteLoss()
        try stage.apply(.redirect(target), to: survivors)
        try stage.apply(.restart(target), to: stage.members + [stage.transactor])
        try stage.awaitProgress(of: stage.applications)
        if try stage.finish(in: target) {
            guard reply.findings.contains(where: { $0.code == "torn-transaction" }) else {
                throw SimulationFailure(.safety, "a forced promotion does not report a torn transaction")
            }
            pair.reached(.tornTransactionReported)
        }
        try failBack()
    }

    /// The link fails first, often just before a commit and for one broker only. That tears the transaction.
    private func loseSource() throws(SimulationFailure) {
        try stage.awaitProgress(of: stage.applications)
        if pair.random.chance(0.7), let transactor = stage.transactor.application as? MovingTransactor {
            try pair.wait(for: "a transaction in the mirror") {
                transactor.isAboutToCommit && MirrorTopics.orders.allSatisfy { !target.log($0).openTransactions.isEmpty }
            }
        }
        let leader = source.group(of: MirrorTopics.orders[0]).flatMap { source.world.committed($0).lastLeader }
        pair.network.stalls.append(.init(until: pair.now + .seconds(3600), node: leader.map { Int($0.rawValue) - 1 }))
        try pair.run(for: pair.random.pick(.milliseconds(20), .milliseconds(400), .milliseconds(400)))
        source.powerOff()
        (stage.reader.application as? CheckpointingReader)?.expectsTruncation = true
        try stage.apply(.kill, to: stage.members + [stage.transactor])
        for group in stage.groups { group.loseCommits() }
    }

    /// Compares the reported promotion offsets with the logs.
    private func noteLoss() throws(SimulationFailure) {
        let status = try stage.admin(target).awaitStatus("the promotion offsets") { status in
            status.topics.flatMap(\.partitions).count { $0.promotionOffset >= 0 } == stage.partitions.count
        }
        for topic in status.topics {
            for reported in topic.partitions {
                let partition = PairedPartition(topic: topic.name, index: reported.partition)
                let original = source.log(partition)
                let fork = reported.promotionOffset
                var end: Int64 = 0
                for batch in target.log(partition).batches.prefix(while: { $0.header.baseOffset < fork }) {
                    if let fault = CopyCheck.fault(
                        in: batch, after: end, copiedFrom: original, isCompacted: partition == MirrorTopics.table)
                    {
                        throw SimulationFailure(.safety, "\(partition) was promoted at offset \(fork), but at offset \(end) \(fault)")
                    }
                    end = batch.header.nextOffset
                }
                if pair.history.fork(partition, at: fork, from: original) > 0 { pair.reached(.recordsLost) }
            }
        }
        if !pair.history.interrupted.isEmpty { pair.reached(.openTransactionAborted) }
    }

    private func failBack() throws(SimulationFailure) {
        pair.network.stalls = []
        pair.network.cut()
        pair.network.restore()
        source.powerOn()
        try stage.awaitCalm()
        try stage.apply(.restart(target), to: stage.producers)
        let former = MirrorTopics.orders.map(source.log)
        pair.faults.begin(.failingBack, window: .milliseconds(50))
        try stage.admin(target).reverse()
        try stage.awaitTopics(in: source)
        try stage.awaitProgress(of: stage.producers)
        try stage.finish(in: target)
        try stage.checks.checkMirror(stage.partitions, in: source)
        for (partition, log) in zip(MirrorTopics.orders, former) {
            try stage.checks.checkSaved(Array(Set(log.records).subtracting(target.log(partition).records)), of: partition, in: source)
        }
        try stage.checks.checkEpochs(stage.partitions, in: source)
        try stage.checks.expectNoProblem(in: source)
    }
}
