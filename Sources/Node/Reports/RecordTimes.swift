import Coordination
public import Environment
import NIOCore
public import RecordLog
import Replication
public import Storage

/// How nodes ask each other when records were written that they have no replica of.
enum RecordTimesCoding {
    static func question(_ places: [PartitionOffset]) -> ByteBuffer {
        var writer = EntryWriter(capacity: 5 + 16 * places.count)
        writer.int(PeerRequestKind.recordTimes.rawValue)
        writer.list(places) {
            $0.int($1.group.rawValue)
            $0.int($1.offset)
        }
        return writer.buffer
    }

    static func places(_ question: ByteBuffer) throws(EntryCodingError) -> [PartitionOffset] {
        var reader = EntryReader(question)
        _ = try reader.int(UInt8.self)
        return try reader.list { (reader: inout EntryReader) throws(EntryCodingError) in
            PartitionOffset(group: RaftGroupID(try reader.int()), offset: try reader.int())
        }
    }

    static func answer(_ times: [RecordTime?]) -> ByteBuffer {
        var writer = EntryWriter(capacity: 4 + 9 * times.count)
        writer.list(times) {
            $0.int($1?.milliseconds ?? .min)
            $0.flag($1?.isExact ?? false)
        }
        return writer.buffer
    }

    static func times(_ answer: ByteBuffer) throws(EntryCodingError) -> [RecordTime?] {
        var reader = EntryReader(answer)
        return try reader.list { (reader: inout EntryReader) throws(EntryCodingError) in
            let (milliseconds, isExact) = (try reader.int(Int64.self), try reader.flag())
            return milliseconds == .min ? nil : RecordTime(milliseconds: milliseconds, isExact: isExact)
        }
    }
}

extension Node {
    /// Records that are looked for in files for one question and core: a few kB are read for each.
    private static let searchesMax = 32

    /// When records were written, of partitions with a replica here. `done` gets one for each place, on any thread.
    public func times(of places: [PartitionOffset], _ done: @escaping @Sendable ([RecordTime?]) -> Void) {
        ask({ core in
            let own = places.indices.filter { core.context.owns(places[$0].group) }
            return (own, core.engine.times(of: own.lazy.map { places[$0] }, searchesMax: Self.searchesMax))
        }) { [environment] (answers: [([Int], [RecordTimeLookup])]) in
            environment.readLane.run {
                var times: [RecordTime?] = Array(repeating: nil, count: places.count)
                for (own, found) in answers { for (place, lookup) in zip(own, found) { times[place] = lookup.time() } }
                done(times)
            }
        }
    }

    /// The same of another node. `done` is never called if it does not answer; see ``askLogEnds(of:ledBy:_:)``.
    /// - Returns: the number of the question.
    public func askTimes(of places: [PartitionOffset], ledBy leader: NodeID, _ done: @escaping @Sendable ([RecordTime?]) -> Void) -> UInt64
    {
        questions.ask(leader, RecordTimesCoding.question(places), read: RecordTimesCoding.times) { done($0 ?? []) }
    }

    /// Answers the same question of another node.
    func tellTimes(_ question: ByteBuffer, number: UInt64, to peer: NodeID) {
        do throws(EntryCodingError) {
            times(of: try RecordTimesCoding.places(question)) { [questions] times in
                questions.answer(number, of: peer, RecordTimesCoding.answer(times))
            }
        } catch {
            environment.log(.warning, "cannot decode a request for record timestamps from node \(peer): \(error)")
        }
    }
}
