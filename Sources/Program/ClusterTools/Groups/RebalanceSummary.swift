import DisplayText
import Foundation
package import KafkaClient
import KafkaMessages

/// One rebalance, explained for text and JSON output.
package struct RebalanceSummary: Encodable, Equatable {
    struct Cause: Encodable, Equatable {
        /// A stable one-word name, for JSON output.
        var kind: String
        var member: String?
        var instance: String?
        var client: String?
        /// The reason that the client gave (KIP-800), or what the coordinator observed.
        var reason: String?
        var milliseconds: Int64?
        /// The cause as a clause, for text output.
        var words: String

        /// Whether a member's session expired because it did not find its new coordinator. No advice applies to that.
        var followsFailover: Bool { kind == "sessionExpired" && reason != nil }
    }

    /// The group's protocol at the time: `classic`, `consumer` or `streams`.
    var type: String
    /// The generation, or the epoch of the target assignment. Nil until there is one.
    var generation: Int32?
    /// UTC.
    var begunAt: String
    var begunAtMilliseconds: Int64
    /// The trigger, followed by further events during the rebalance.
    var causes: [Cause]
    /// The duration of the join phase, or its duration so far. With the consumer protocol, the time until there was a target assignment.
    var joinMilliseconds: Int64
    /// With the consumer protocol, the last member to reach its target.
    var lastToJoin: String?
    /// The time from the end of the join phase to the leader's assignment; nil if there is no assignment yet. With the consumer
    /// protocol, the time from the target assignment until all members had reached it.
    var syncMilliseconds: Int64?
    var members: Int32
    /// The members that have yet to rejoin or to revoke partitions, while the rebalance is in progress.
    var waitsFor: [String]?

    /// A group's rebalances, oldest first; nil if the server does not report them.
    package static func stories(of group: GroupDescription) -> [RebalanceSummary]? {
        group.rebalances.map { stories(of: $0, endingAs: group.type) }
    }

    /// The history outlasts a change of protocol. That change is a cause, so the earlier protocol is found by going backwards.
    static func stories(of rebalances: [DescribeGroupsResponse.Rebalance], endingAs lastType: String) -> [RebalanceSummary] {
        var type = lastType
        var stories: [RebalanceSummary] = []
        for rebalance in rebalances.reversed() {
            let story = RebalanceSummary(rebalance, type: type, isLatest: stories.isEmpty)
            if let change = story.causes.first(where: { $0.kind == "protocolChanged" }) {
                type = change.reason == "consumer" ? "classic" : "consumer"
            }
            stories.append(story)
        }
        return stories.reversed()
    }

    init(_ rebalance: DescribeGroupsResponse.Rebalance, type: String = "classic", isLatest: Bool = true) {
        let isReconciling = type != "classic" && isLatest && rebalance.syncMs < 0 && rebalance.members > 0
        let isOver = rebalance.generation >= 0 && !isReconciling
        self.type = type
        generation = rebalance.generation >= 0 ? rebalance.generation : nil
        begunAtMilliseconds = rebalance.begunAtMs
        begunAt = Self.time(rebalance.begunAtMs)
        causes = rebalance.causes.map { Cause($0, isStreams: type == "streams") }
        joinMilliseconds = max(0, rebalance.joinMs)
        lastToJoin = rebalance.lastToJoin
        syncMilliseconds = rebalance.syncMs >= 0 ? rebalance.syncMs : nil
        members = rebalance.members
        waitsFor = isOver ? nil : rebalance.waitsFor
    }

    /// The explanation as lines of text. The first line is not indented.
    package var words: [String] {
        var lines: [String] = []
        let subject = generation.map { "\(type == "classic" ? "generation" : "epoch") \($0)" } ?? "a rebalance"
        let because = causes.first.map { " because \($0.words)" } ?? ""
        lines.append("\(subject) began \(begunAt)\(because)")
        for cause in causes.dropFirst() { lines.append("  then \(cause.words)") }
        if type != "classic" { return lines + ["  \(reconciliation)"] }
        if let waitsFor {
            let awaited = waitsFor.isEmpty ? "for more members to join" : "for \(awaitedNames)"
            lines.append("  in progress for \(Self.span(joinMilliseconds)), waiting \(awaited)")
            return lines
        }
        if members == 0 {
            lines.append("  the group was left without members")
            return lines
        }
        let count = members == 1 ? "1 member" : "\(members) members"
        let last = members > 1 ? lastToJoin.map { ", last to join was \(ShownName($0))" } ?? "" : ""
        let synced = syncMilliseconds.map { "assigned after another \(Self.span($0))" } ?? "not assigned: its leader has not synced"
        lines.append("  formed after \(Self.span(joinMilliseconds)) with \(count)\(last); \(synced)")
        return lines
    }

    private var awaitedNames: String { (waitsFor ?? []).map { ShownName($0).description }.joined(separator: ", ") }

    /// How far the members of a consumer group or a streams group have followed the new target assignment.
    private var reconciliation: String {
        guard generation != nil else { return "in progress for \(Self.span(joinMilliseconds)), waiting for the target assignment" }
        guard members > 0 else { return "the group was left without members" }
        let assigned = "assigned after \(Self.span(joinMilliseconds)) to \(members == 1 ? "1 member" : "\(members) members")"
        if let waitsFor {
            let items = type == "streams" ? "tasks" : "partitions"
            let awaited = waitsFor.isEmpty ? "members to take their \(items)" : "\(awaitedNames) to revoke \(items)"
            return "\(assigned); waiting for \(awaited)"
        }
        guard let syncMilliseconds else { return "\(assigned); replaced before all members had reconciled" }
        let last = members > 1 ? lastToJoin.map { ", last was \(ShownName($0))" } ?? "" : ""
        return "\(assigned); reconciled after another \(Self.span(syncMilliseconds))\(last)"
    }

    /// Advice for each cause that triggered at least three rebalances; empty for a stable group. It states only what was observed.
    package static func advice(for stories: [RebalanceSummary]) -> [String] {
        var counts: [String: Int] = [:]
        // Joins and leaves have the same advice, so they count together.
        for cause in stories.compactMap(\.causes.first) where !cause.followsFailover {
            counts[cause.kind == "memberLeft" ? "memberJoined" : cause.kind, default: 0] += 1
        }
        // A group that starts, grows or shuts down has joins or leaves, but no churn.
        if replacements(in: stories) < 2 { counts["memberJoined"] = nil }
        let own = stories.last?.type == "streams" ? Cause.streamsAdvice : [:]
        return counts.sorted { ($1.value, $0.key) < ($0.value, $1.key) }.filter { $0.value >= 3 }.compactMap { kind, count in
            (own[kind] ?? Cause.advice[kind]).map { "\(count) of the last \(stories.count) rebalances: \($0)" }
        }
    }

    /// The number of members that joined in place of one that had gone.
    private static func replacements(in stories: [RebalanceSummary]) -> Int {
        let departures: Set = ["memberLeft", "sessionExpired", "disconnected", "notRejoined", "notSynced", "notRevoked"]
        var gone = 0
        var replaced = 0
        for cause in stories.flatMap(\.causes) where !cause.followsFailover {
            if departures.contains(cause.kind) { gone += 1 }
            if cause.kind == "memberJoined", replaced < gone { replaced += 1 }
        }
        return replaced
    }

    package static func span(_ milliseconds: Int64) -> String {
        if milliseconds < 1000 { return "\(milliseconds) ms" }
        if milliseconds < 600_000 { return "\(milliseconds / 1000).\(milliseconds % 1000 / 100) s" }
        return "\(milliseconds / 60_000) min"
    }

    private static func time(_ milliseconds: Int64) -> String {
        LogTime.text(seconds: Int(max(0, milliseconds) / 1000), milliseconds: Int(max(0, milliseconds) % 1000))
    }
}

extension RebalanceSummary.Cause {
    init(_ cause: DescribeGroupsResponse.Cause, isStreams: Bool = false) {
        member = cause.memberId.isEmpty ? nil : cause.memberId
        instance = cause.instanceId
        client = cause.clientId.isEmpty ? nil : cause.clientId
        reason = cause.detail.isEmpty ? nil : cause.detail
        let who = Self.who(cause)
        let span = RebalanceSummary.span(max(0, cause.ms))
        let reason = cause.detail.isEmpty ? "" : ": \(cause.detail)"
        // The numbers are those of RebalanceCause.Kind.
        (kind, words) =
            switch cause.kind {
            case 1: ("memberJoined", "\(who) joined\(reason)")
            case 2: ("memberLeft", "\(who) left\(reason)")
            case 3: ("memberRemoved", "another client removed \(who)\(reason)")
            case 4: ("sessionExpired", "\(who) sent no heartbeat for \(span), its session timeout\(reason)")
            case 5: ("disconnected", "\(who) closed its connection without leaving, and did not come back within \(span)")
            case 6: ("notRejoined", "\(who) did not rejoin within \(span)")
            case 7: ("notSynced", "\(who) joined, but did not request its assignment within the rebalance timeout")
            case 8: ("leaderRejoined", "\(who), the leader, rejoined\(reason.isEmpty ? " and gave no reason" : reason)")
            case 9: ("metadataChanged", "\(who) changed its subscription or other metadata\(reason)")
            case 10: ("staticReplaced", "\(who) came back under a new member id\(reason)")
            case 11: ("pendingExpired", "\(who) was given a member id and never used it")
            case 12: ("coordinatorMoved", "another node became the coordinator while the group was rebalancing")
            case 13: ("notRevoked", "\(who) did not revoke its partitions within \(span)")
            case 14: ("topicsChanged", "a subscribed topic was created, deleted or changed\(reason)")
            case 15 where isStreams: ("assignorChanged", "the assignor's settings changed\(reason)")
            case 15: ("assignorChanged", "the members chose another assignor\(reason)")
            case 16: ("protocolChanged", "the group changed to the \(cause.detail) protocol")
            default: ("unknown\(cause.kind)", "of a cause that this version of martlet does not know (\(cause.kind))")
            }
        milliseconds = cause.ms > 0 ? cause.ms : nil
    }

    private static func who(_ cause: DescribeGroupsResponse.Cause) -> String {
        let member = cause.memberId.isEmpty ? "a member" : "member \(ShownName(cause.memberId))"
        let client = cause.clientId.isEmpty ? nil : "client \(ShownName(cause.clientId))"
        let instance = cause.instanceId.map { "instance \(ShownName($0))" }
        let more = [client, instance].compactMap { $0 }.joined(separator: ", ")
        return more.isEmpty ? member : "\(member) (\(more))"
    }

    fileprivate static let advice: [String: String] = [
        "sessionExpired":
            "members stop sending heartbeats. Look for long process pauses or network outages, or raise session.timeout.ms",
        "disconnected": "clients exit without leaving the group. Close the consumer on shutdown, or give each a group.instance.id",
        "notRejoined": "members do not rejoin in time. Check whether they process records for longer than max.poll.interval.ms",
        "notRevoked": "members do not revoke in time. Check whether they process records for longer than max.poll.interval.ms",
        "notSynced": "members join but do not request their assignment. Check whether they crash or stall during the rebalance",
        "memberJoined":
            "members join and leave often. Check whether they exceed max.poll.interval.ms. For restarts, give each a group.instance.id",
        "leaderRejoined": "the leader rejoins of its own accord. Look for the reason in that client's log",
    ]

    /// Static members of a streams group need Kafka Streams 4.4, and its session timeout is a setting of the group.
    fileprivate static let streamsAdvice: [String: String] = [
        "sessionExpired":
            "members stop sending heartbeats. Look for long process pauses or network outages, or raise streams.session.timeout.ms",
        "disconnected": "instances exit without leaving the group. Check whether they crash or are killed",
        "memberJoined": "members join and leave often. Check whether stream threads fail or exceed max.poll.interval.ms",
    ]
}
