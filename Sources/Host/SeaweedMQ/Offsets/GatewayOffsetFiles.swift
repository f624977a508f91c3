import Environment
import NIOCore
import SwiftProtobuf

/// Writes committed offsets into the files of SeaweedFS's Kafka gateway. Confined to one event loop.
///
/// A partition's leader keeps an ``MQOffsetMap`` in the filer, and the coordinators of its groups translate their offsets with it.
final class GatewayOffsetFiles {
    private static let root = "/topics/\(PublishedCommit.namespace)/.meta"
    /// The filer's default limit for a name.
    private static let nameBytesMax = 255
    /// After this time all files are written again, and those of deleted groups are forgotten.
    private static let memoryMax: Duration = .seconds(600)

    private let filer: FilerClient
    private let writer: FilerWriter
    private let clock: any Environment.Clock
    private let loop: any EventLoop
    /// What was last offered to each file, by directory.
    private var offered: [String: String] = [:]
    private var offeredSince: Instant

    init(_ filer: FilerClient, _ writer: FilerWriter, clock: any Environment.Clock, on loop: any EventLoop) {
        self.filer = filer
        self.writer = writer
        self.clock = clock
        self.loop = loop
        offeredSince = clock.now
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

    func save(_ map: MQOffsetMap, of partition: PublishedPartition) -> EventLoopFuture<Void> {
        do {
            return writer.write(try map.serializedBytes(), as: "\(partition.partition)", in: Self.mapDirectory(partition.topic))
        } catch { return loop.makeFailedFuture(error) }
    }

    /// The map that a new stream continues. It replaces that of another generation before any record is sent.
    func openMap(of partition: PublishedPartition, generation: Int64) -> EventLoopFuture<MQOffsetMap> {
        let own = NIOLoopBound(self, eventLoop: loop)
        return map(of: partition.topic, partition: partition.partition).flatMap { found in
            var map = found.generation == generation ? found : MQOffsetMap()
            map.generation = generation
            return own.value.save(map, of: partition).map { [map] in map }
        }
    }

    // MARK: - Commits

    /// The gateway uses a group's id as a directory name, so an id like `../other` would lead to files that are not the group's.
    static func isDirectoryName(_ group: String) -> Bool {
        !["", ".", ".."].contains(group) && group.utf8.count <= nameBytesMax && !group.utf8.contains { $0 == UInt8(ascii: "/") || $0 < 32 }
    }

    /// Fails with the first error, after all commits have been tried.
    func copy(_ commits: [PublishedCommit]) -> EventLoopFuture<Void> {
        if clock.now - offeredSince > Self.memoryMax {
            offered = [:]
            offeredSince = clock.now
        }
        let own = NIOLoopBound(self, eventLoop: loop)
        var maps: [String: EventLoopFuture<MQOffsetMap>] = [:]
        var copies: [EventLoopFuture<Void>] = []
        for commit in commits where Self.isDirectoryName(commit.group) {
            let key = "\(commit.topic)/\(commit.partition)"
            let found = maps[key] ?? map(of: commit.topic, partition: commit.partition)
            maps[key] = found
            copies.append(found.flatMap { own.value.offer(commit, number: $0.number(for: commit.offset)) })
        }
        return EventLoopFuture.whenAllComplete(copies, on: loop).flatMapThrowing { results in for result in results { try result.get() } }
    }

    /// Keeps a file with a later commit, because the group has then moved to the gateway.
    private func offer(_ commit: PublishedCommit, number: Int64) -> EventLoopFuture<Void> {
        let directory = "\(Self.root)/consumer_offsets/\(commit.group)/\(commit.topic)/\(commit.partition)"
        let content: String
        do { content = try Self.json(of: commit, number: number) } catch { return loop.makeFailedFuture(error) }
        guard offered[directory] != content else { return loop.makeSucceededVoidFuture() }
        let own = NIOLoopBound(self, eventLoop: loop)
        return filer.content(of: "\(directory)/offset").flatMap { existing -> EventLoopFuture<Void> in
            if let existing, Self.isLater(existing, than: commit) { return own.value.loop.makeSucceededVoidFuture() }
            return own.value.writer.write(Array(content.utf8), as: "offset", in: directory)
        }.map { own.value.offered[directory] = content }
    }

    /// Protobuf's JSON has 64-bit integers as strings, which the gateway rejects.
    static func json(of commit: PublishedCommit, number: Int64) throws -> String {
        let metadata = try Google_Protobuf_StringValue(commit.metadata).jsonString()
        return #"{"type":"offset","value":\#(number),"committed_at":\#(commit.committedAt),"metadata":\#(metadata)}"#
    }

    /// False for a file that cannot be decoded, which is of no use to the gateway either.
    static func isLater(_ file: ByteBuffer, than commit: PublishedCommit) -> Bool {
        var options = JSONDecodingOptions()
        options.ignoreUnknownFields = true
        let decoded = Result { try MQGatewayCommit(jsonUTF8Bytes: Array(buffer: file), options: options) }
        guard case .success(let existing) = decoded else { return false }
        return existing.committedAt > commit.committedAt
    }
}
