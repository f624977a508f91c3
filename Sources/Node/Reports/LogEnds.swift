import Coordination
public import Environment
import NIOCore
import Replication
import Storage

/// Where the records of a partition begin and end, as its leader tells.
public struct LogEnds: Sendable, Equatable {
    public var group: RaftGroupID
    public var start: Int64
    public var end: Int64
}

/// How nodes ask each other for the ends of what they lead: lag is the distance of two numbers that may live on two nodes.
enum LogEndsCoding {
    static func question(_ groups: [RaftGroupID]) -> ByteBuffer {
        var writer = EntryWriter(capacity: 5 + 8 * groups.count)
        writer.int(PeerRequestKind.logEnds.rawValue)
        writer.list(groups) { $0.int($1.rawValue) }
        return writer.buffer
    }

    static func groups(_ question: ByteBuffer) throws(EntryCodingError) -> [RaftGroupID] {
        var reader = EntryReader(question)
        _ = try reader.int(UInt8.self)
        return try reader.list { (reader: inout EntryReader) throws(EntryCodingError) in RaftGroupID(try reader.int()) }
    }

    static func answer(_ ends: [LogEnds]) -> ByteBuffer {
        var writer = EntryWriter(capacity: 4 + 24 * ends.count)
        writer.list(ends) {
            $0.int($1.group.rawValue)
            $0.int($1.start)
            $0.int($1.end)
        }
        return writer.buffer
    }

    static func ends(_ answer: ByteBuffer) throws(EntryCodingError) -> [LogEnds] {
        var reader = EntryReader(answer)
        return try reader.list { (reader: inout EntryReader) throws(EntryCodingError) in
            LogEnds(group: RaftGroupID(try reader.int()), start: try reader.int(), end: try reader.int())
        }
    }
}

extension Node {
    /// Partitions, or places in them, that another node can be asked for at a time: votes and heartbeats go the same way.
    public static let askedMax = 4096

    /// Asks another node for the ends of partitions that it leads.
    ///
    /// - Parameter done: gets those that it does lead. Never called if the node does not answer: the caller has its own patience, and then calls
    ///   ``forget(_:)``.
    /// - Returns: the number of the question.
    public func askLogEnds(of groups: [RaftGroupID], ledBy leader: NodeID, _ done: @escaping @Sendable ([LogEnds]) -> Void) -> UInt64 {
        questions.ask(leader, LogEndsCoding.question(groups), read: LogEndsCoding.ends) { done($0 ?? []) }
    }

    /// The answer is not waited for any more.
    public func forget(_ question: UInt64) { questions.close(question) }

    /// Answers the same question of another node.
    func tellLogEnds(_ question: ByteBuffer, number: UInt64, to peer: NodeID) {
        let groups: [RaftGroupID]
        do throws(EntryCodingError) {
            groups = try LogEndsCoding.groups(question)
        } catch {
            return environment.log(.warning, "cannot decode a request about partitions from node \(peer): \(error)")
        }
        ask({ core in
            groups.compactMap { group in
                guard core.context.owns(group), let partition = core.engine.report(group), partition.isLeading else { return nil }
                return LogEnds(group: group, start: partition.logStart, end: partition.logEnd)
            }
        }) { [questions] (ends: [[LogEnds]]) in
            questions.answer(number, of: peer, LogEndsCoding.answer(ends.flatMap { $0 }))
        }
    }
}
