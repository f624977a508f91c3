import Environment
import Raft

/// Holds back a core's appends that have no entries, so that they leave together, at most once per interval.
///
/// Such an append usually tells a follower only that earlier entries are committed. No response to a client waits for it, and the group's
/// next append carries the same news. Delaying or dropping it is safe, because the network may do both to any Raft message.
struct CommitNotices {
    private struct Key: Hashable, Comparable {
        var group: RaftGroupID
        var node: NodeID

        static func < (a: Key, b: Key) -> Bool { a.group == b.group ? a.node < b.node : a.group < b.group }
    }

    private let interval: Duration
    private var held: [Key: RaftMessage] = [:]
    private var next = Instant.origin
    /// Whether the first held notice is to wait for an interval, even after a quiet one.
    private var startsWait = false

    init(interval: Duration) { self.interval = interval }

    /// When the held notices may leave; nil if there are none.
    var due: Instant? { held.isEmpty ? nil : next }

    /// Notes an outgoing message. An append replaces the notice that is held for the same member.
    /// - Returns: whether the message is held.
    mutating func holds(_ message: RaftMessage, of group: RaftGroupID, sleepsSoon: Bool = false) -> Bool {
        // Every node acts on the metadata that it has applied, so clients do wait for these notices.
        guard group != .metadata else { return false }
        let key = Key(group: group, node: message.to.node)
        switch message.kind {
        // An empty append that follows an older term or precedes the commit is a probe, and entries wait for its response.
        case .append(let append)
        where append.entries.isEmpty && append.previous.term == message.term && append.previous.index >= append.commit:
            if held.isEmpty { startsWait = sleepsSoon }
            held[key] = message
            return true
        case .append: held[key] = nil
        // This heartbeat carries the commit index too. A notice after it would wake a follower whose leader sleeps.
        case .heartbeat(let heartbeat) where heartbeat.quiesce: held[key] = nil
        default: break
        }
        return false
    }

    /// Takes the notices if they are due. After a quiet interval they are due at once.
    mutating func take(at now: Instant) -> [PeerFrame.Message] {
        if startsWait, !held.isEmpty { next = now + interval }
        startsWait = false
        guard let due, due <= now else { return [] }
        next = now.nextMultiple(of: interval)
        defer { held = [:] }
        return held.sorted { $0.key < $1.key }.map { PeerFrame.Message(group: $0.key.group, message: $0.value) }
    }
}
