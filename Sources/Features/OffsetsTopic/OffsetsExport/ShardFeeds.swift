import Coordination
import Environment
import Gateway
import GroupCoordinator
import KafkaProtocol
import Node
import PeerCalls

/// What one coordinator shard has sent to the topic's writer, and what it has yet to send.
struct ShardFeed {
    /// It shares its memory with the shard's image, except for the groups that have changed since they were sent.
    private(set) var sent = SortedNameTable<GroupImage>()
    /// The changed groups that this round has yet to compare with ``sent``.
    private var due = SortedNameTable<Void>()
    /// How far the first round has come, which compares all groups.
    private var listing: NameCursor? = NameCursor()
    /// What is left of the group that was compared last, and of its current part.
    private var parts: ArraySlice<OffsetRecords.Part> = []
    private var outbox: ArraySlice<OffsetsTopicRecord> = []

    /// A comparison counts as this many bytes, because it takes time even if it finds no change.
    private static let comparisonBytes = 512

    var hasMore: Bool { listing != nil || !due.isEmpty || !parts.isEmpty || !outbox.isEmpty }

    /// - Parameter groups: those that may have changed.
    mutating func beginRound(with groups: SortedNameTable<Void>) { due = groups }

    /// Takes the round's next records.
    /// - Parameter allowance: the bytes that may still be sent. The last record may exceed it.
    mutating func takeRecords(from image: GroupsImage, within allowance: inout Int) -> [OffsetsTopicRecord] {
        var records: [OffsetsTopicRecord] = []
        while allowance > 0 {
            if let record = outbox.popFirst() {
                allowance -= record.byteCount
                records.append(record)
                continue
            }
            outbox = parts.popFirst()?()[...] ?? []
            guard outbox.isEmpty, parts.isEmpty else { continue }
            parts = []
            guard let name = takeName(in: image) else { break }
            allowance -= Self.comparisonBytes
            let group = image.groups[name]
            parts = OffsetRecords.changes(of: name, from: sent[name], to: group)[...]
            sent[name] = group
        }
        return records
    }

    private mutating func takeName(in image: GroupsImage) -> String? {
        if let name = listing?.next(in: image.groups) { return name }
        listing = nil
        guard let name = due.name(after: nil) else { return nil }
        due[name] = nil
        return name
    }
}

/// Serves the writer's requests for the shards of one core. Confined to its core.
final class ShardFeeds {
    /// One core's part of a response, which shares its connection with votes and heartbeats.
    private static let responseBytes = 256 << 10
    /// A shard stops tracking its changes when no writer has asked for between once and twice this time.
    private static let idleMax: Duration = .seconds(15)

    private struct Session {
        var feed = ShardFeed()
        var token: UInt64 = 0
        var isIdle = false
    }

    private let context: CoreContext
    private var random: SeededRandom
    private var sessions: [RaftGroupID: Session] = [:]
    private var isExpiryScheduled = false

    init(_ context: CoreContext) {
        self.context = context
        random = context.environment.random(for: "offsets topic")
    }

    /// - Parameter done: called when all that the records reflect is committed.
    func serve(_ cursors: [GroupChangesCursor], done: @escaping ([GroupChanges]) -> Void) {
        var allowance = Self.responseBytes
        var response: [GroupChanges] = []
        var open = 1
        let finishOne = {
            open -= 1
            if open == 0 { done(response) }
        }
        for cursor in cursors {
            guard let shard = context.gateway.coordinators[cursor.shard] else { continue }
            guard allowance > 0 else {
                response.append(GroupChanges(shard: cursor.shard, token: cursor.token, beginsListing: false, hasMore: true, records: []))
                continue
            }
            open += 1
            let reply: Reply<GroupChanges> = { result in
                // The writer reports a shard that is missing, and asks again in its next round.
                if case .success(let changes) = result { response.append(changes) }
                finishOne()
            }
            shard.perform(onFullDisk: true, reply: reply) { groups, decision in
                let changes = takeChanges(after: cursor, from: groups, within: &allowance)
                // A deposed leader's list could be older than the topic. Its later changes cannot: they follow what the writer has.
                if changes.beginsListing { decision.respond(reply, changes) } else { decision.answerUnconfirmed(reply, changes) }
            }
        }
        scheduleExpiry()
        finishOne()
    }

    private func takeChanges(after cursor: GroupChangesCursor, from groups: ConsumerGroups, within allowance: inout Int) -> GroupChanges {
        var session = sessions.removeValue(forKey: cursor.shard) ?? Session()
        let beginsListing = cursor.token == 0 || cursor.token != session.token || groups.changedGroups == nil
        if beginsListing {
            context.environment.freeInBackground(session.feed.sent) { session.feed = ShardFeed() }
            groups.changedGroups = [:]
        } else if !session.feed.hasMore {
            session.feed.beginRound(with: groups.changedGroups ?? [:])
            groups.changedGroups = [:]
        }
        let records = session.feed.takeRecords(from: groups.image, within: &allowance)
        session.token = random.next()
        session.isIdle = false
        sessions[cursor.shard] = session
        return GroupChanges(
            shard: cursor.shard, token: session.token, beginsListing: beginsListing, hasMore: session.feed.hasMore, records: records)
    }

    private func scheduleExpiry() {
        guard !isExpiryScheduled, !sessions.isEmpty else { return }
        isExpiryScheduled = true
        let runtime = context.gateway.runtime
        _ = runtime.setTimer(at: runtime.now + Self.idleMax) { [weak self] in self?.dropIdleSessions() }
    }

    private func dropIdleSessions() {
        for shard in sessions.keys.sorted() {
            if sessions[shard]?.isIdle == true {
                context.environment.freeInBackground(sessions[shard]?.feed.sent) { sessions[shard] = nil }
                context.gateway.coordinators[shard]?.logic.changedGroups = nil
            } else {
                sessions[shard]?.isIdle = true
            }
        }
        isExpiryScheduled = false
        scheduleExpiry()
    }
}
