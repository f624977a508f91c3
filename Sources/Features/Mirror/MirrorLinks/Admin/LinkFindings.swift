import ClusterMetadata
import DisplayText
import Environment
import Mirror
import PeerCalls

/// Words the state of a link for operators. Status, dry runs and health problems share these sentences.
struct LinkFindings {
    /// A producer that writes rarely is mentioned for this long.
    private static let directWriteAgeMax = Duration.seconds(600)

    let link: String
    var topics: [LinkedTopic] = []
    var progress = LinkProgress()
    /// The remedies for groups need them.
    var settings = LinkSettings()
    var inexactQueues: [String] = []

    private var advice: LinkUpdateAdvice { LinkUpdateAdvice(link: link, settings: settings) }
    private var following: [LinkedTopic] { topics.filter(\.state.phase.followsSource) }

    func unreachable(_ reason: String) -> MirrorFinding {
        MirrorFinding(
            .sourceUnavailable, "the source is unavailable: \(reason)",
            remedy: "Check the source, or run `martlet mirror update \(link)`. If it is lost, run `martlet mirror promote \(link) --force`")
    }

    func groupsUnknown(_ reason: String) -> MirrorFinding {
        MirrorFinding(
            .groupsUnknown, "the offsets of groups are not up to date: \(reason)",
            remedy: "Check both clusters. If the source is gone for good, run `martlet mirror promote \(link) --force`")
    }

    // MARK: - Partitions

    /// - Parameter partitions: their names, such as `orders-0`.
    private func topicRemedy(_ partitions: [String]) -> TopicRemedy {
        TopicRemedy(link: link, topics: partitions.map { String($0[..<($0.lastIndex(of: "-") ?? $0.endIndex)]) })
    }

    /// One finding for each cause.
    var troubles: [MirrorFinding] { timedTroubles.map(\.finding) }

    /// Each with how long it has lasted; nil if it never ends by itself.
    var timedTroubles: [(finding: MirrorFinding, age: Duration?)] {
        // A source that is switched off after the promotion harms nothing.
        let troubled = progress.named(topics.filter { !$0.state.phase.acceptsWrites || $0.state.phase == .writingBack })
        let causes = troubled.filter { $0.report.trouble != nil && !$0.report.hasGoneBack }
        return Dictionary(grouping: causes) { $0.report.trouble ?? "" }.map {
            reason, partitions -> (finding: MirrorFinding, age: Duration?) in
            let names = Phrase.list(partitions.map(\.name))
            let cause = partitions[0].report.stopCause
            if partitions[0].report.stage == .stopped {
                let remedy = topicRemedy(partitions.map(\.name)).forStop(because: cause)
                return (MirrorFinding(.partitionStopped, "the copy of \(names) has stopped: \(reason)", remedy: remedy), nil)
            }
            if cause?.endsWriteBack == true {
                let places: [String] = partitions.map { "\($0.name) from offset \($0.report.writtenBackOffset ?? 0)" }
                let remedy = "Stop the producers here, and start that copy at these offsets"
                return (MirrorFinding(.partitionStalled, "the source lacks \(Phrase.list(places)): \(reason)", remedy: remedy), nil)
            }
            let remedy = "Check the source, and the ACLs of the link's user there"
            let age = Duration.milliseconds(partitions.reduce(0) { max($0, $1.report.troubleMilliseconds) })
            return (MirrorFinding(.partitionStalled, "no progress in \(names): \(reason)", remedy: remedy), age)
        }.sorted { ($1.finding.code, $0.finding.text) < ($0.finding.code, $1.finding.text) }
    }

    var lateWrites: [MirrorFinding] {
        let late = progress.named(topics.filter { $0.state.phase == .promoted && !$0.state.isReversed }).filter {
            $0.report.lateRecords > 0
        }
        let places = Phrase.list(late.map { "\($0.name) from offset \($0.report.promotionOffset ?? 0)" })
        let count = Phrase.count(late.reduce(0) { $0 &+ $1.report.lateRecords }, "record")
        let text = "a producer has written \(count) to the source since the promotion, which this cluster lacks: \(places)"
        let fence = topicRemedy(late.map(\.name)).command("fence")
        let remedy = "Move the producer, stop further writes with \(fence), and copy these with scripts/copy-records"
        return late.isEmpty ? [] : [MirrorFinding(.forgottenProducer, text, remedy: remedy)]
    }

    var leaderless: [MirrorFinding] {
        let names = following.flatMap { topic in progress.of(topic).enumerated().filter { $1 == nil }.map { "\(topic.name)-\($0.offset)" } }
        let text = "no leader has reported for \(Phrase.list(names))"
        return names.isEmpty ? [] : [MirrorFinding(.partitionUnavailable, text, remedy: "Run `martlet cluster status`")]
    }

    /// What the metadata remembers about the topics.
    var history: [MirrorFinding] {
        topics.flatMap { topic -> [MirrorFinding] in
            var findings = topic.state.savedRecords.map(Self.saved)
            if !topic.state.failure.isEmpty {
                let text = "the last cut-over of \(topic.name) was given up: \(topic.state.failure)"
                findings.append(MirrorFinding(.promotionFailed, text, remedy: "Remove the cause, and run the command again"))
            }
            if topic.state.sourceID != topic.record.id, !topic.state.sourceID.isZero {
                let text = "topic \(topic.name) has another id than on the source, because an earlier copy had that id"
                findings.append(MirrorFinding(.topicIDDiffers, text, remedy: "Restart franz-go clients when they move"))
            }
            return findings
        }
    }

    /// A topic's validation follows the source, but its schemas do not.
    func missingSchemas(in image: MetadataImage, _ severity: MirrorFinding.Severity) -> [MirrorFinding] {
        guard image.topics[RegistryTopic.name] == nil else { return [] }
        let names = following.filter { SchemaValidation($0.record.configs) != nil }.map(\.name)
        let text = "this cluster has no schemas, so schema validation rejects the writes to \(Phrase.list(names))"
        let remedy = "Run `martlet schemas import --from URL`, or turn the validation off: on the source, or here once promoted"
        return names.isEmpty ? [] : [MirrorFinding(.schemasMissing, text, remedy: remedy, as: severity)]
    }

    static func saved(_ place: String) -> MirrorFinding {
        MirrorFinding(.recordsSaved, "records that only one cluster had are saved and discarded: \(place)")
    }

    // MARK: - Groups

    /// A group id may have any character.
    private func moveCommand(for group: LinkGroupStatus) -> String {
        "`" + ShownName(group.name).command("martlet mirror move-group \(link)") + "`"
    }

    /// Nil if the group needs no attention.
    func finding(about group: LinkGroupStatus) -> MirrorFinding? {
        let override = moveCommand(for: group)
        switch group.state {
        case .onBothSides:
            let members = group.sourceMembers.isEmpty ? "" : "; on the source: \(Phrase.list(group.sourceMembers))"
            let text = "group \(group.name) runs in both clusters, so it processes records twice\(members)"
            return MirrorFinding(.groupOnBothSides, text, remedy: "Stop its consumers in one cluster")
        case _ where inexactQueues.contains(group.name):
            let remedy = "Follow that advice. To start it anyway with the offsets copied so far, run \(override)"
            return MirrorFinding(.queueUnfinished, "share group \(group.name) cannot start here: \(group.detail)", remedy: remedy)
        case .waiting:
            var remedy = "It starts by itself once that has ended. To start it now with the offsets copied so far, run \(override)"
            if !group.unmirroredTopics.isEmpty { remedy = remedyForMissingTopics(of: group) }
            return MirrorFinding(.groupWaiting, "group \(group.name) cannot start here yet: \(group.detail)", remedy: remedy)
        case _ where group.hasFailed:
            let text = "group \(group.name) is not copied completely: \(group.detail)"
            let remedy = "Remove the cause. To accept that, run \(override). To leave it out, run \(advice.excluding(group: group.name))"
            return MirrorFinding(.groupNotCopied, text, remedy: remedy)
        case .returning:
            let remedy = "Stop its consumers here, and start them on the source once `martlet mirror status \(link)` shows it as idle"
            return MirrorFinding(.groupReturning, "group \(group.name) has not gone back yet: \(group.detail)", remedy: remedy)
        case .onSource, .idle, .moved: return nil
        }
    }

    /// An application uses one cluster, so these groups would lose input or state if they moved.
    /// - Parameter severity: for the groups that have not moved.
    func partlyMirrored(_ groups: [LinkGroupStatus], _ severity: MirrorFinding.Severity) -> [MirrorFinding] {
        let names = Set(following.map(\.name))
        return groups.filter { !$0.unmirroredTopics.isEmpty && !names.isDisjoint(with: $0.topics) }.map { group -> MirrorFinding in
            let text = "group \(group.name) also uses topics that are not mirrored: \(Phrase.list(group.unmirroredTopics))"
            let remedy = remedyForMissingTopics(of: group)
            return MirrorFinding(.groupPartlyMirrored, text, remedy: remedy, as: group.state == .moved ? .warning : severity)
        }
    }

    private func remedyForMissingTopics(of group: LinkGroupStatus) -> String {
        guard !group.topics.isEmpty else { return "Follow the advice for these topics in `martlet mirror status \(link)`" }
        let topics = group.unmirroredTopics
        return "Run \(advice.adding(topics: topics)). If it does not use them, run \(advice.excluding(topics: topics))"
    }

    // MARK: - Promotion

    /// What would go wrong in a planned promotion of the topics.
    /// - Parameter clients: the severity of groups that remain on the source.
    func obstacles(groups: LinkGroups, clients: MirrorFinding.Severity, drainMax: Duration) -> [MirrorFinding] {
        var findings = leaderless + troubles
        let partitions = progress.named(following)
        func add(_ code: FindingCode, _ text: String, _ remedy: String, if test: (PartitionProgress) -> Bool) {
            let names = partitions.filter { test($0.report) }.map(\.name)
            if !names.isEmpty { findings.append(MirrorFinding(code, "\(text) \(Phrase.list(names))", remedy: remedy)) }
        }
        let lag = Phrase.count(partitions.reduce(0) { $0 &+ $1.report.lag }, "record")
        add(
            .lag, "the mirror lacks \(lag), and is too far behind in",
            "Wait until `martlet mirror status \(link)` shows little lag"
        ) {
            $0.stage != .stopped && $0.lag > 0 && $0.lagMilliseconds > drainMax.milliseconds
        }
        add(.copyNotStarted, "the copy has not started in", "Check the source, and the ACLs of the link's user there") {
            $0.stage != .stopped && $0.trouble != nil && ($0.stage == .starting || $0.sourceEnd < 0)
        }
        let stop = "Stop transactional applications before the promotion, and start them on this cluster after it"
        add(.openTransaction, "transactions are open in", stop) { $0.openTransactions > 0 }
        add(.transactionalProducer, "transactional producers have written to", stop) { $0.transactionalProducers > 0 }
        if let failure = groups.failure {
            findings.append(groupsUnknown(failure))
            findings[findings.count - 1].severity = clients == .blocker ? .blocker : .warning
        }
        let names = Set(following.map(\.name))
        for group in groups.groups where group.topics.isEmpty || !names.isDisjoint(with: group.topics) {
            guard group.state == .onSource || !group.sourceMembers.isEmpty else {
                guard var found = finding(about: group) else { continue }
                // A group that cannot be read may still run on the source, and so may one that waits here.
                let isInDoubt = group.state == .waiting || (group.hasFailed && group.state != .moved)
                if isInDoubt || inexactQueues.contains(group.name), clients == .blocker { found.severity = .blocker }
                findings.append(found)
                continue
            }
            findings.append(remaining(group, clients))
        }
        return findings
    }

    private func remaining(_ group: LinkGroupStatus, _ severity: MirrorFinding.Severity) -> MirrorFinding {
        let evidence = group.sourceMembers.isEmpty ? group.detail : Phrase.list(group.sourceMembers)
        let effect = severity == .note ? "it keeps working there" : "it would get no new records"
        let text = "group \(group.name) still runs on the source\(evidence.isEmpty ? "" : " (\(evidence))"), and \(effect)"
        var remedy = "Point its consumers at this cluster\(severity == .blocker ? ", or add --ignore-clients" : "")"
        if group.topics.isEmpty {
            remedy += ". If it uses no mirrored topic, run \(advice.excluding(group: group.name))"
        } else if group.sourceMembers.isEmpty {
            remedy += ". If it has stopped, run \(moveCommand(for: group))"
        }
        return MirrorFinding(.groupOnSource, text, remedy: severity == .note ? "" : remedy, as: severity)
    }

    /// The producers whose records would stay on the source after a promotion.
    /// - Parameter quiet: a producer that has not written for this long counts as stopped, and gets only a note.
    func directProducers(_ severity: MirrorFinding.Severity, quiet: Duration) -> [MirrorFinding] {
        var running: [String] = []
        var silent: [String] = []
        for topic in following {
            var ages: [Int64: Int64] = [:]
            for case let report? in progress.of(topic) {
                for write in report.directWrites { ages[write.producerID] = min(ages[write.producerID] ?? .max, write.ageMilliseconds) }
            }
            for (id, age) in ages.sorted(by: { $0.key < $1.key }) {
                let producer = id < 0 ? "a producer without idempotence" : "producer \(id)"
                let text = "\(producer) in \(topic.name) (\(age / 1000) s ago)"
                if age < quiet.milliseconds {
                    running.append(text)
                } else if age < Self.directWriteAgeMax.milliseconds {
                    silent.append(text)
                }
            }
        }
        var findings: [MirrorFinding] = []
        if !running.isEmpty {
            let text = "producers still write to the source, and their later records would stay there: \(Phrase.list(running))"
            let rest = severity == .blocker ? ", or add --ignore-clients. They count as stopped after \(quiet.milliseconds) ms" : ""
            findings.append(MirrorFinding(.producerOnSource, text, remedy: "Point them at this cluster\(rest)", as: severity))
        }
        if !silent.isEmpty {
            let text = "producers have recently written to the source: \(Phrase.list(silent))"
            findings.append(MirrorFinding(.producerWasOnSource, text, remedy: "Check that they have moved or stopped"))
        }
        return findings
    }

    /// Between two checkpoints, a running Flink job has no members, and may have neither a group nor an open transaction.
    func recentTransactions(_ severity: MirrorFinding.Severity, quiet: Duration) -> [MirrorFinding] {
        let patience = (quiet * CommitWatch.checkpointQuietPeriods).milliseconds
        let places = progress.named(following).compactMap { partition -> String? in
            let producer = partition.report.lastCommits.last?.producerID
            guard let write = partition.report.directWrites.first(where: { $0.producerID == producer }) else { return nil }
            return write.ageMilliseconds < patience ? "\(partition.name) (\(write.ageMilliseconds / 1000) s ago)" : nil
        }
        let text = "a transactional application may still run on the source, where it has committed in \(Phrase.list(places))"
        let remedy = "Stop it. Then wait \(patience / 1000) s, or add --ignore-clients if nothing else blocks the promotion"
        return places.isEmpty ? [] : [MirrorFinding(.recentTransaction, text, remedy: remedy, as: severity)]
    }

    /// What a forced promotion of the topics loses, or has lost.
    var losses: [MirrorFinding] {
        let partitions = progress.named(
            topics.filter { $0.state.phase.followsSource || ($0.state.phase == .forced && !$0.state.isReversed) })
        guard !partitions.isEmpty else { return [] }
        let lacking = partitions.map { (name: $0.name, count: max($0.report.lag, $0.report.lateRecords)) }.filter { $0.count > 0 }
        let places = lacking.isEmpty ? "" : " (\(Phrase.list(lacking.map { "\($0.count) in \($0.name)" })))"
        var text = "the estimated loss is \(Phrase.count(lacking.reduce(0) { $0 &+ $1.count }, "record"))\(places)"
        text += ", and whatever the source has accepted since the last contact"
        if let age = partitions.map(\.report.lagMilliseconds).max(), age >= 1000 { text += ", up to \(age / 1000) s before the promotion" }
        var findings = [MirrorFinding(.estimatedLoss, text)]
        if !lacking.isEmpty {
            let text = "a running consumer that started at the latest offset may be past the copied records, and then skips new ones"
            let remedy = "Stop such consumers first, or reset them to the promotion offsets in `martlet mirror status \(link) --partitions`"
            findings.append(MirrorFinding(.consumersPastCopy, text, remedy: remedy))
        }
        let open = partitions.filter { $0.report.stage == .promoted ? !$0.report.aborted.isEmpty : $0.report.openTransactions > 0 }
        if !open.isEmpty {
            let text = "the forced promotion aborts the open transactions of \(Phrase.list(open.map(\.name)))"
            findings.append(MirrorFinding(.abortedTransaction, text))
        }
        let reports = topics.flatMap { topic in
            progress.of(topic).enumerated().compactMap { index, report in report?.transactions(of: topic.name, partition: Int32(index)) }
        }
        let remedy = "Check the application's data for the missing part"
        return findings + TornTransaction.find(in: reports).map { MirrorFinding(.tornTransaction, "\($0)", remedy: remedy) }
    }
}
