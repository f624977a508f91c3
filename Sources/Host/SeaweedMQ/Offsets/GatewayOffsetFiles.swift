import Environment
import NIOCore
import SwiftProtobuf

/// Writes and reads committed offsets in the files of SeaweedFS's Kafka gateway. Confined to one event loop.
///
/// A partition's leader keeps an ``MQOffsetMap`` in the filer, and the coordinators of its groups translate their offsets with it.
final class GatewayOffsetFiles {
    private static let root = "/topics/\(PublishedCommit.namespace)/.meta"
    /// Marks our files, so that a group that is deleted here does not get its offsets back from them. The gateway ignores the field.
    private static let origin = "martlet"
    /// A commit that has not been passed to ``copy(_:)`` for this long is forgotten.
    private static let memoryMax: Duration = .seconds(600)
    /// A commit at the gateway that is further in the future would replace the group's commits here again and again.
    private static let clockErrorMax: Int64 = 60_000

    private let filer: FilerClient
    private let writer: FilerWriter
    private let clock: any Environment.Clock
    private let loop: any EventLoop
    /// By the path of the file.
    private var offered: [String: OfferedCommit] = [:]
    private var forgottenAt: Instant

    init(_ filer: FilerClient, _ writer: FilerWriter, clock: any Environment.Clock, on loop: any EventLoop) {
        self.filer = filer
        self.writer = writer
        self.clock = clock
        self.loop = loop
        forgottenAt = clock.now
    }

    // MARK: - Maps

    private static func mapDirectory(_ topic: String) -> String { "\(root)/martlet_offset_maps/\(topic)" }

    /// Empty if there is none.
    func map(of topic: String, partition: Int32) -> EventLoopFuture<MQOffsetMap> {
        let path = "\(Self.mapDirectory(topic))/\(partition)"
        return filer.content(of: path).flatMapThrowing { content in
            let decoded = Result { try MQOffsetMap(serializedBytes: Array(buffer: content ?? ByteBuffer())) }
            guard case .success(let map) = decoded, map.isValid else {
                throw CallFailure("the filer's file \(path) is damaged: delete it (weed shell: fs.rm \(path))")
            }
            return map
        }
    }

    /// - Parameter savesRange: false since SeaweedFS 4.57. Such a broker needs no help, and would take its log start from the range.
    func save(_ map: MQOffsetMap, of partition: PublishedPartition, at place: PublishTarget, savesRange: Bool) -> EventLoopFuture<Void> {
        let content: [UInt8]
        do { content = try map.serializedBytes() } catch { return loop.makeFailedFuture(error) }
        let saved = writer.write(content, as: "\(partition.partition)", in: Self.mapDirectory(partition.topic))
        guard savesRange, let last = map.lastNumber else { return saved }
        return saved.and(saveRange(upTo: last, at: place)).map { _ in }
    }

    /// A broker that loads a partition counts its records by the highest `offset_max` of the directory's files, but it omits that attribute
    /// from the file with number 0. It would count from 0 again, and the gateway would deliver new records at the offsets of old ones.
    /// It also lists only the first 1,000 files. So an empty file that sorts first gets the attribute. SeaweedMQ's readers skip it because
    /// of its suffix.
    private func saveRange(upTo last: Int64, at place: PublishTarget) -> EventLoopFuture<Void> {
        func bytes(_ number: Int64) -> [UInt8] { withUnsafeBytes(of: number.bigEndian) { Array($0) } }
        // The broker reads 0 as no record. Counting one too many delays a record, but skips none.
        let range = ["offset_min": bytes(0), "offset_max": bytes(max(last, 1))]
        return writer.write([], as: "0-martlet-range.offset", in: place.directory, extended: range)
    }

    /// The map that a new stream continues. It replaces that of another generation or Kafka topic before any record is sent.
    func openMap(of partition: PublishedPartition, at place: PublishTarget, savesRange: Bool) -> EventLoopFuture<MQOffsetMap> {
        let own = NIOLoopBound(self, eventLoop: loop)
        let generation = place.partition.unixTimeNs
        return map(of: partition.topic, partition: partition.partition).flatMap { found in
            var map = found.generation == generation && found.isOf(partition.source) ? found : MQOffsetMap()
            map.generation = generation
            map.source = partition.source
            return own.value.save(map, of: partition, at: place, savesRange: savesRange).map { [map] in map }
        }
    }

    // MARK: - Commits

    private static func directory(of commit: PublishedCommit) -> String {
        "\(root)/consumer_offsets/\(commit.group)/\(commit.topic)/\(commit.partition)"
    }

    /// Fails with the first error, after all commits have been tried.
    func copy(_ commits: [PublishedCommit]) -> EventLoopFuture<Void> {
        let now = clock.now
        if now - forgottenAt > Self.memoryMax {
            offered = offered.filter { now - $0.value.checkedAt < Self.memoryMax }
            forgottenAt = now
        }
        let own = NIOLoopBound(self, eventLoop: loop)
        let byPartition = Dictionary(grouping: commits.filter { PublishedCommit.isCopied(group: $0.group) }) {
            "\($0.topic)/\($0.partition)"
        }
        var copies: [EventLoopFuture<Void>] = []
        for (_, commits) in byPartition.sorted(by: { $0.key < $1.key })
        where commits.contains(where: { offered[Self.directory(of: $0)]?.isDue($0, at: now) ?? true }) {
            // All groups of the partition use the map, so that they are due together the next time.
            let found = map(of: commits[0].topic, partition: commits[0].partition)
            copies += commits.map { commit in found.flatMap { own.value.offer(commit, by: $0) } }
        }
        return EventLoopFuture.whenAllComplete(copies, on: loop).flatMapThrowing { results in for result in results { try result.get() } }
    }

    private func offer(_ commit: PublishedCommit, by map: MQOffsetMap) -> EventLoopFuture<Void> {
        let directory = Self.directory(of: commit)
        let new = OfferedCommit(commit, by: map, at: clock.now)
        if offered[directory]?.confirm(new) == true { return loop.makeSucceededVoidFuture() }
        let content: String
        do { content = try Self.json(of: commit, number: new.number) } catch { return loop.makeFailedFuture(error) }
        let own = NIOLoopBound(self, eventLoop: loop)
        return filer.content(of: "\(directory)/offset").flatMap { file -> EventLoopFuture<Void> in
            guard file != ByteBuffer(string: content), !Self.keeps(file, insteadOf: commit, by: map) else {
                return own.value.loop.makeSucceededVoidFuture()
            }
            return own.value.writer.write(Array(content.utf8), as: "offset", in: directory)
        }.map { own.value.offered[directory] = new }
    }

    /// What the group has committed at the gateway, with Kafka's offset; nil if the file is missing or ours.
    func gatewayCommit(_ wanted: PublishedCommit) -> EventLoopFuture<PublishedCommit?> {
        guard PublishedCommit.isCopied(group: wanted.group) else { return loop.makeSucceededFuture(nil) }
        let own = NIOLoopBound(self, eventLoop: loop)
        return filer.content(of: "\(Self.directory(of: wanted))/offset").flatMap { file -> EventLoopFuture<PublishedCommit?> in
            let files = own.value
            guard let found = Self.decode(file), found.origin != Self.origin else { return files.loop.makeSucceededFuture(nil) }
            guard found.committedAt <= files.clock.wallTime.milliseconds + Self.clockErrorMax else {
                return files.loop.makeFailedFuture(CallFailure("the gateway's clock is more than a minute ahead of this node's"))
            }
            return files.map(of: wanted.topic, partition: wanted.partition).map { Self.translate(found, for: wanted, by: $0) }
        }
    }

    /// Nil if the commit says nothing about the records of the Kafka topic.
    static func translate(_ found: MQGatewayCommit, for wanted: PublishedCommit, by map: MQOffsetMap) -> PublishedCommit? {
        guard found.value >= 0, found.belongs(to: map), map.isOf(wanted.source) else { return nil }
        let offset = map.offset(for: found.value)
        var commit = wanted
        commit.offset = offset ?? 0
        commit.isEstimate = offset == nil
        commit.metadata = found.metadata
        commit.committedAt = found.committedAt
        return commit
    }

    /// Protobuf's JSON has 64-bit integers as strings, which the gateway rejects.
    static func json(of commit: PublishedCommit, number: Int64) throws -> String {
        let metadata = try Google_Protobuf_StringValue(commit.metadata).jsonString()
        return #"{"type":"offset","value":\#(number),"committed_at":\#(commit.committedAt),"metadata":\#(metadata),"origin":"\#(origin)"}"#
    }

    /// Whether the file has a later commit, because the group has moved to the gateway. A commit that was read from the file has its time,
    /// and may have been lowered to the stored records.
    static func keeps(_ file: ByteBuffer?, insteadOf commit: PublishedCommit, by map: MQOffsetMap) -> Bool {
        guard let found = decode(file) else { return false }
        guard found.origin != origin else { return found.committedAt > commit.committedAt }
        return found.belongs(to: map) && (found.committedAt, found.value) > (commit.committedAt, map.number(for: commit.offset))
    }

    /// Nil for a file that cannot be decoded, which is of no use to the gateway either.
    static func decode(_ file: ByteBuffer?) -> MQGatewayCommit? {
        var options = JSONDecodingOptions()
        options.ignoreUnknownFields = true
        let decoded = file.map { file in Result { try MQGatewayCommit(jsonUTF8Bytes: Array(buffer: file), options: options) } }
        guard case .success(let commit) = decoded else { return nil }
        return commit
    }
}

extension MQGatewayCommit {
    /// The gateway keeps the commits of a topic's earlier generations, whose numbers mean other records.
    fileprivate func belongs(to map: MQOffsetMap) -> Bool { committedAt >= map.generation / 1_000_000 }
}
