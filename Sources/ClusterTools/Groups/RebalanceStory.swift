import Foundation
package import KafkaMessages

/// One rebalance, explained for text and JSON output.
package struct RebalanceStory: Encodable, Equatable {
    struct Cause: Encodable, Equatable {
        /// A stable one-word name, for JSON output.
        var kind: String
        var member: String?
        var instance: String?
        var client: String?
        /// The reason that the client gave (KIP-800).
        var reason: String?
        var milliseconds: Int64?
        /// The cause as a clause, for text output.
        var words: String
    }

    /// Nil while the rebalance is in progress.
    var generation: Int32?
    /// UTC.
    var begunAt: String
    var begunAtMilliseconds: Int64
    /// The trigger, followed by further events during the rebalance.
    var causes: [Cause]
    /// The duration of the join phase, or its duration so far.
    var joinMilliseconds: Int64
    var lastToJoin: String?
    /// The time from the end of the join phase to the leader's assignment; nil if there is no assignment yet.
    var syncMilliseconds: Int64?
    var members: Int32
    /// The members that have not rejoined, while the rebalance is in progress.
    var waitsFor: [String]?

    package init(_ rebalance: DescribeGroupsResponse.Rebalance) {
        let isOver = rebalance.generation >= 0
        generation = isOver ? rebalance.generation : nil
        begunAtMilliseconds = rebalance.begunAtMs
        begunAt = Self.time(rebalance.begunAtMs)
        causes = rebalance.causes.map(Cause.init)
        joinMilliseconds = max(0, rebalance.joinMs)
        lastToJoin = rebalance.lastToJoin
        syncMilliseconds = rebalance.syncMs >= 0 ? rebalance.syncMs : nil
        members = rebalance.members
        waitsFor = isOver ? nil : rebalance.waitsFor
    }

    /// The explanation as lines of text. The first line is not indented.
    package var words: [String] {
        var lines: [String] = []
        let subject = generation.map { "generation \($0)" } ?? "a rebalance"
        let because = causes.first.map { " because \($0.words)" } ?? ""
        lines.append("\(subject) began \(begunAt)\(because)")
        for cause in causes.dropFirst() { lines.append("  then \(cause.words)") }
        if let waitsFor {
            let awaited = waitsFor.isEmpty ? "for more members to join" : "for \(waitsFor.joined(separator: ", "))"
            lines.append("  in progress for \(Self.span(joinMilliseconds)), waiting \(awaited)")
            return lines
        }
        if members == 0 {
            lines.append("  the group was left without members")
            return lines
        }
        let count = members == 1 ? "1 member" : "\(members) members"
        let last = members > 1 ? lastToJoin.map { ", last to join was \($0)" } ?? "" : ""
        let synced = syncMilliseconds.map { "assigned after another \(Self.span($0))" } ?? "not assigned: its leader has not synced"
        lines.append("  formed after \(Self.span(joinMilliseconds)) with \(count)\(last); \(synced)")
        return lines
    }

    /// Advice for each cause that triggered at least three rebalances; empty for a stable group.
    package static func advice(for stories: [RebalanceStory]) -> [String] {
        var counts: [String: Int] = [:]
        for kind in stories.compactMap(\.causes.first?.kind) { counts[kind, default: 0] += 1 }
        return counts.sorted { ($1.value, $0.key) < ($0.value, $1.key) }.filter { $0.value >= 3 }.compactMap { kind, count in
            Cause.advice[kind].map { "\(count) of the last \(stories.count) rebalances: \($0)" }
        }
    }

    package static func span(_ milliseconds: Int64) -> String {
        if milliseconds < 1000 { return "\(milliseconds) ms" }
        if milliseconds < 600_000 { return "\(milliseconds / 1000).\(milliseconds % 1000 / 100) s" }
        return "\(milliseconds / 60_000) min"
    }

    private static func time(_ milliseconds: Int64) -> String {
        let formatter = ISO8601DateFormatter()
        formatter.formatOptions.insert(.withFractionalSeconds)
        return formatter.string(from: Date(timeIntervalSince1970: Double(milliseconds) / 1000))
    }
}

extension RebalanceStory.Cause {
    init(_ cause: DescribeGroupsResponse.Cause) {
        member = cause.memberId.isEmpty ? nil : cause.memberId
        instance = cause.instanceId
        client = cause.clientId.isEmpty ? nil : cause.clientId
        reason = cause.detail.isEmpty ? nil : cause.detail
        let who = Self.who(cause)
        let span = RebalanceStory.span(max(0, cause.ms))
        let reason = cause.detail.isEmpty ? "" : ": \(cause.detail)"
        // The numbers are those of RebalanceCause.Kind.
        (kind, words) =
            switch cause.kind {
            case 1: ("memberJoined", "\(who) joined\(reason)")
            case 2: ("memberLeft", "\(who) left\(reason)")
            case 3: ("memberRemoved", "an administrator removed \(who)\(reason)")
            case 4: ("sessionExpired", "\(who) sent no heartbeat for \(span), its session timeout")
            case 5: ("disconnected", "\(who) closed its connection without leaving, and did not come back within \(span)")
            case 6: ("notRejoined", "\(who) did not rejoin within \(span)")
            case 7: ("notSynced", "\(who) joined, but did not request its assignment within \(span)")
            case 8:
                (
                    "leaderRejoined",
                    "\(who), the leader, rejoined\(reason.isEmpty ? ", for example because a topic gained partitions" : reason)"
                )
            case 9: ("metadataChanged", "\(who) changed its subscription\(reason)")
            case 10: ("staticReplaced", "\(who) came back with a different subscription")
            case 11: ("pendingExpired", "\(who) was given a member id and never used it")
            case 12: ("coordinatorMoved", "another node became the coordinator while the group was rebalancing")
            default: ("unknown\(cause.kind)", "of a cause that this version of martlet does not know (\(cause.kind))")
            }
        milliseconds = cause.ms > 0 ? cause.ms : nil
    }

    private static func who(_ cause: DescribeGroupsResponse.Cause) -> String {
        let member = cause.memberId.isEmpty ? "a member" : "member \(cause.memberId)"
        let client = cause.clientId.isEmpty ? nil : "client \(cause.clientId)"
        let instance = cause.instanceId.map { "instance \($0)" }
        let more = [client, instance].compactMap { $0 }.joined(separator: ", ")
        return more.isEmpty ? member : "\(member) (\(more))"
    }

    fileprivate static let advice: [String: String] = [
        "sessionExpired":
            "members stop sending heartbeats. Look for long process pauses or network outages, or raise session.timeout.ms",
        "disconnected": "clients exit without leaving the group. Close the consumer on shutdown, or give each a group.instance.id",
        "notRejoined":
            "members do not rejoin in time: they process records for longer than max.poll.interval.ms. Poll fewer records, or raise it",
        "notSynced": "members join but do not request their assignment: they crash or stall during the rebalance",
        "memberJoined":
            "members join and leave often. Check whether they exceed max.poll.interval.ms. For restarts, give each a group.instance.id",
        "memberLeft":
            "members join and leave often. Check whether they exceed max.poll.interval.ms. For restarts, give each a group.instance.id",
        "leaderRejoined": "the leader requests new assignments: its topics gain partitions, or its pattern matches new topics",
    ]
}
