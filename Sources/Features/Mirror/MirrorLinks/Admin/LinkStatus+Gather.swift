import ClusterMetadata
import Environment
package import Mirror
package import PeerCalls
import Storage

extension LinkStatus {
    /// Gathers the status from all nodes. It sends nothing to the source, so it is quick when that is down.
    static func gather(_ session: LinkSession, _ link: MirrorLink, withPartitions: Bool, done: @escaping (LinkStatus) -> Void) {
        let source = session.source
        let topics = session.source.topics
        source.context.progress(of: topics) { progress in
            source.surveyGroups(refreshes: false) { groups in
                var status = LinkStatus(link, topics: topics)
                let words = LinkFindings(
                    link: link.name, topics: topics, progress: progress, settings: link.settings, inexactQueues: groups.inexactQueues)
                status.topics = topics.map { LinkTopicStatus($0, progress, withPartitions: withPartitions) }
                status.groups = groups.groups
                status.sourceError = session.topics.outage?.reason ?? ""
                if !status.sourceError.isEmpty {
                    status.findings = [words.unreachable(status.sourceError)]
                } else if let failure = groups.failure {
                    status.findings = [MirrorFinding(.groupsUnknown, "the list of groups may be incomplete: \(failure)", as: .warning)]
                }
                let forced = LinkFindings(link: link.name, topics: topics.filter { $0.state.phase == .forced }, progress: progress)
                status.findings += [
                    words.leaderless, words.troubles, session.phases.findings, words.lateWrites, forced.losses, words.history,
                    groups.groups.compactMap(words.finding(about:)), session.topics.findings, session.access.findings,
                ].joined()
                status.findings += words.partlyMirrored(groups.groups, .warning)
                status.findings += session.transactions.findings
                status.findings += words.missingSchemas(in: source.context.image, .warning)
                if !session.topics.backlog.isEmpty {
                    status.findings.append(MirrorFinding(.topicsPending, "still creating \(Phrase.list(session.topics.backlog))"))
                }
                session.schemas.findings(about: topics, .warning) { schemas in
                    status.findings = ImportRemedies.adapt(status.findings + schemas, to: link)
                    done(status)
                }
            }
        }
    }

    init(_ link: MirrorLink, topics: [LinkedTopic]) {
        self.init()
        let settings = link.settings
        name = link.name
        bootstrap = settings.bootstrap.map(\.description)
        sourceClusterID = link.sourceClusterID
        isSourceMartlet = link.isSourceMartlet
        topicPatterns = settings.topics
        excludedTopics = settings.excludedTopics
        groupPatterns = settings.groups
        excludedGroups = settings.excludedGroups
        copiesAcls = settings.copiesAcls
        copiesQuotas = settings.copiesQuotas
        forwardsWrites = settings.forwardsWrites
        bytesPerSecond = settings.bytesPerSecond
        switch topics.count(where: \.state.phase.acceptsWrites) {
        case _ where link.isReverting: state = "reverting"
        case 0: state = "mirroring"
        case topics.count: state = topics.allSatisfy(\.state.isReversed) ? "reversed" : "promoted"
        default: state = "partly promoted"
        }
    }
}

extension LinkTopicStatus {
    init(_ topic: LinkedTopic, _ progress: LinkProgress, withPartitions: Bool) {
        self.init()
        let reports = progress.of(topic)
        let phase = topic.state.phase
        name = topic.name
        partitionCount = Int32(reports.count)
        state = phase == .copying && reports.contains { $0?.stage == .stopped } ? "stopped" : phase.title
        let all = reports.enumerated().map { LinkPartitionStatus(Int32($0), $1, phase) }
        if all.allSatisfy({ $0.lagRecords >= 0 }) {
            lagRecords = all.reduce(0) { $0 &+ $1.lagRecords }
            lagMilliseconds = all.map(\.lagMilliseconds).max() ?? 0
        }
        if withPartitions { partitions = all }
    }
}

extension LinkPartitionStatus {
    fileprivate init(_ index: Int32, _ report: PartitionProgress?, _ phase: MirrorPhase) {
        self.init()
        partition = index
        if !phase.followsSource, phase != .writingBack {
            lagRecords = 0
            lagMilliseconds = 0
        }
        guard let report else { return }
        endOffset = report.end
        sourceEndOffset = report.sourceEnd
        promotionOffset = report.promotionOffset ?? -1
        problem = report.hasGoneBack ? "" : report.trouble ?? ""
        if phase.followsSource, report.sourceEnd >= 0, report.stage != .starting {
            lagRecords = report.lag
            lagMilliseconds = report.lagMilliseconds
        } else if phase == .writingBack, let written = report.writtenBackOffset {
            lagRecords = max(0, report.end - written)
        }
    }
}

extension MirrorPhase {
    var title: String { self == .writingBack ? "writing back" : "\(self)" }
}

extension PartitionProgress {
    package init(_ report: MirroredPartitionReport) {
        self.init()
        stage =
            switch report.phase {
            case .starting: .starting
            case .copying, .draining, .promoting: .running
            case .drained: .drained
            case .promoted: .promoted
            case .stopped: .stopped
            }
        group = report.group
        leaderEpoch = report.leaderEpoch
        serial = report.version
        end = report.endOffset
        sourceEnd = report.sourceEndOffset
        lag = report.lag
        lagMilliseconds = report.lagTime.milliseconds
        trouble = report.trouble
        troubleMilliseconds = report.troubleAge.milliseconds
        openTransactions = Int32(clamping: report.openTransactions)
        transactionalProducers = Int32(clamping: report.transactionalProducers)
        divergedAt = report.divergedAt
        savedFile = report.savedFile
        promotionOffset = report.promotionOffset
        lateRecords = report.lateRecords
        writtenBackOffset = report.writtenBackOffset
        func trace(_ item: CopiedTransaction) -> TransactionTrace {
            TransactionTrace(producerID: item.producerID, producerEpoch: item.producerEpoch, offset: item.offset, timestamp: item.timestamp)
        }
        aborted = report.aborted.map(trace)
        lastCommits = report.lastCommits.map(trace)
        for (id, age) in report.directProducers.sorted(by: { $0.key < $1.key }) {
            var write = DirectWrite()
            write.producerID = id
            write.ageMilliseconds = age.milliseconds
            directWrites.append(write)
        }
    }

    var stopCause: MirrorStopCause? { trouble.flatMap(MirrorStopCause.init(decoding:)) }

    /// Whether the source had all records when producers started on it again.
    var hasGoneBack: Bool { stopCause == .otherProducer && writtenBackOffset == end }

    /// The part of the original report that shows torn transactions.
    func transactions(of topic: String, partition: Int32) -> MirroredPartitionReport {
        func original(_ item: TransactionTrace) -> CopiedTransaction {
            .init(producerID: item.producerID, producerEpoch: item.producerEpoch, offset: item.offset, timestamp: item.timestamp)
        }
        var report = MirroredPartitionReport(link: "", topic: topic, partition: partition, group: group, leaderEpoch: leaderEpoch)
        report.aborted = aborted.map(original)
        report.lastCommits = lastCommits.map(original)
        return report
    }
}
