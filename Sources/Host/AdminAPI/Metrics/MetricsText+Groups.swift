import Environment
import GroupCoordinator
import KafkaProtocol
import PrometheusText

// Consumer groups: the metrics with the most series.

extension MetricsText {
    /// - Returns: how many series were left out.
    mutating func writeGroups(_ survey: Survey, seriesMax: Int) -> Int {
        let groups = survey.groups
        begin(.groupCount)
        let all = groups + survey.groupsWithLongNames
        for state in GroupState.allCases { add(all.count { $0.state == state }, state.rawValue) }
        let reported = groups.prefix(seriesMax)
        // All families of groups begin with this label.
        begin(.groupMembers)
        let labels = reported.map { self.labels($0.name) }
        begin(.groupState)
        for group in reported { add(1, group.name, group.state.rawValue) }
        begin(.groupMembers)
        for (group, labels) in zip(reported, labels) { add(group.members, labels) }
        begin(.groupGeneration)
        for (group, labels) in zip(reported, labels) { add(group.generation, labels) }
        begin(.groupRebalances)
        for group in reported {
            for (cause, count) in (group.tally?.rebalances ?? [:]).sorted(by: { $0.key.rawValue < $1.key.rawValue }) {
                add(count, group.name, cause.label)
            }
        }
        begin(.groupCommits)
        for (group, labels) in zip(reported, labels) { if let tally = group.tally { add(tally.offsetsCommitted, labels) } }
        writeOffsets(reported, survey, seriesMax: survey.lags.committedMax)
        writeRebalances(survey)
        return all.count - reported.count + max(0, reported.reduce(0) { $0 + $1.offsets.count } - survey.lags.committedMax)
            + survey.lags.uncommittedOmitted + survey.lags.unmeasured
    }

    /// One topic of a group: its shared labels, and the range of its entries in ``Lags``.
    private struct Topic {
        var labels: Labels
        var partitions: [OffsetTable.Entry]
        var entries: Range<Int>
    }

    private mutating func writeOffsets(_ groups: ArraySlice<GroupFigures>, _ survey: Survey, seriesMax: Int) {
        var topics: [Topic] = []
        var next = 0
        begin(.groupOffset)
        for group in groups {
            for topic in group.offsets.topics where next < seriesMax {
                let entries = next..<min(seriesMax, next + topic.partitions.count)
                topics.append(Topic(labels: labels(group.name, topic.name), partitions: topic.partitions, entries: entries))
                next = entries.upperBound
            }
        }
        // Access single fields, here and below: copying an entry would cost more than writing its line.
        for topic in topics {
            add(topic.labels, count: topic.entries.count) { (topic.partitions[$0].partition, topic.partitions[$0].offset.offset) }
        }
        let lags = survey.lags
        var estimated: [(labels: Labels, numbers: [Int32], first: Int)] = []
        for topic in lags.uncommitted {
            estimated.append((labels(topic.group, topic.topic), topic.numbers, next))
            next += topic.numbers.count
        }
        let now = survey.node.environment.clock.wallTime.milliseconds
        for (metric, isTime) in [(Metric.groupLag, false), (.groupLagTime, true)] {
            func value(_ entry: Int) -> Int64 {
                if isTime { return lags.age(entry, at: now) ?? Self.none }
                return lags.records[entry] >= 0 ? lags.records[entry] : Self.none
            }
            begin(metric)
            for topic in topics {
                add(topic.labels, count: topic.entries.count, thousandths: isTime) {
                    (topic.partitions[$0].partition, value(topic.entries.lowerBound + $0))
                }
            }
            for topic in estimated {
                add(topic.labels, count: topic.numbers.count, thousandths: isTime) { (topic.numbers[$0], value(topic.first + $0)) }
            }
        }
        begin(.groupLagEstimated)
        for topic in estimated {
            add(topic.labels, count: topic.numbers.count) { (topic.numbers[$0], lags.records[topic.first + $0] > 0 ? 1 : Self.none) }
        }
    }

    private mutating func writeRebalances(_ survey: Survey) {
        var joins = DurationHistogram()
        var syncs = DurationHistogram()
        for core in survey.cores {
            joins += core.rebalanceJoins
            syncs += core.rebalanceSyncs
        }
        begin(.rebalanceJoin)
        add(joins)
        begin(.rebalanceSync)
        add(syncs)
    }
}

extension RebalanceCause.Kind {
    /// The value of the `cause` label.
    var label: String {
        switch self {
        case .memberJoined: "member_joined"
        case .memberLeft: "member_left"
        case .memberRemoved: "member_removed"
        case .sessionExpired: "session_expired"
        case .disconnected: "disconnected"
        case .notRejoined: "not_rejoined"
        case .notSynced: "not_synced"
        case .leaderRejoined: "leader_rejoined"
        case .metadataChanged: "metadata_changed"
        case .staticReplaced: "static_replaced"
        case .pendingExpired: "pending_expired"
        case .coordinatorMoved: "coordinator_moved"
        case .notRevoked: "not_revoked"
        case .topicsChanged: "topics_changed"
        case .assignorChanged: "assignor_changed"
        case .protocolChanged: "protocol_changed"
        }
    }
}
