import ClusterMetadata
import Coordination
import Environment
import GroupCoordinator
import KafkaProtocol
import KafkaRecords
import NIOCore
import NodeFixtures
import Raft
import RecordLog
import SimulatedDisk
import Testing

@testable import Storage

/// Whoever runs a released version can go on with this one. What stands on its disks is read for ever, and written the same as long as a
/// node of the release may come to read it.
@Suite struct ReleasedDataTests {
    @Test(arguments: try ReleasedData.all()) func theDataOfAReleaseOpensWhole(data: ReleasedData) throws {
        let fixture = try NodeFixture(on: try data.disk())
        let image = fixture.cores[0].gateway.metadata
        #expect(image.topicNamesInOrder.filter { !$0.hasPrefix("t-") } == ["kept", "trimmed"])
        #expect(image.topics["kept"]?.configs == ["max.message.bytes": "2000000", "retention.ms": "-1"])
        #expect(image.brokerConfigs[MetadataImage.clusterDefaults] == ["log.retention.ms": "720000000"])
        #expect(image.groupConfigs == ["billing": ["consumer.session.timeout.ms": "50000"]])
        #expect(image.nodesInOrder.map(\.id) == [NodeID(1)])

        let codecs = ["none", "gzip", "snappy", "lz4", "zstd"].flatMap { codec in (0..<3).map { "\(codec) \($0)" } }
        #expect(try values(of: "kept", 0, fixture) == codecs)
        #expect(try values(of: "kept", 1, fixture) == ["once"])
        #expect(try values(of: "trimmed", 0, fixture) == ["3"])

        let groups = fixture.cores.flatMap { $0.gateway.coordinators.all }.map(\.image.groups)
        let billing = try #require(groups.compactMap { $0["billing"] }.first)
        #expect(billing.offsets.topics.map(\.name) == ["kept"])
        let offsets = billing.offsets.topics[0].partitions
        #expect(offsets.map(\.partition) == [0] && offsets.map(\.offset.offset) == [7] && offsets.map(\.offset.metadata) == ["a note"])
        #expect(groups.allSatisfy { $0["old"] == nil })
        let instances = groups.flatMap { groups in groups.names.compactMap { groups[$0] } }.flatMap { group -> [String?] in
            switch group.membership {
            case .classic(let classic): classic.members.values.map(\.instanceID)
            case .consumer, .share, .streams: []
            }
        }
        #expect(instances == ["static-1"])
    }

    private func values(of topic: String, _ partition: Int, _ fixture: NodeFixture) throws -> [String] {
        let group = try #require(fixture.cores[0].gateway.metadata.topics[topic]?.partitions[partition].group)
        let replica = try #require(fixture.cores.lazy.compactMap { $0.engine.partition(group) }.first)
        var values: [String] = []
        var offset = replica.logStart
        while offset < replica.highWatermark {
            var bytes = ByteBuffer()
            switch try replica.inspector.localRecords(from: offset, bytesMax: 1 << 20) {
            case .bytes(let part): bytes = part
            case .pieces(let pieces):
                for piece in pieces {
                    switch piece {
                    case .bytes(let part): bytes.writeImmutableBuffer(part)
                    case .file(let region): bytes.writeImmutableBuffer(try #require(region as? DiskRegion).read())
                    }
                }
            }
            while bytes.readableBytes > 0 {
                let batch = try RecordBatch(parsing: bytes)
                #expect(batch.hasValidChecksum)
                for record in try batch.records(limit: 1 << 20) where record.offset >= offset {
                    values.append(record.value.map { String(buffer: $0) } ?? "")
                }
                offset = batch.header.nextOffset
                bytes.moveReaderIndex(forwardBy: batch.header.sizeInBytes)
            }
        }
        return values
    }

    // MARK: - Byte for byte

    /// Of each kind of entry there is at least one; `raiseFeatureLevel` is the only one that a first release cannot have written.
    @Test func everyEntryOfTheFirstReleaseIsReadAndWrittenTheSame() throws {
        let data = try #require(try ReleasedData.all().first { $0.format == 1 && $0.end == .killed })
        var kinds: Set<String> = []
        for (group, entries) in try data.journal() {
            for entry in entries where entry.kind == .normal {
                let again: ByteBuffer
                switch group {
                case .metadata:
                    let command = try MetadataCommand(decoding: entry.payload)
                    kinds.insert("metadata \(Self.kind(entry.payload))")
                    again = command.encoded(at: FeatureLevel(1))
                case ..<RaftGroupID.firstPartition:
                    var writer = EntryWriter(featureLevel: FeatureLevel(1))
                    writer.int(UInt8(1))
                    for record in try CoordinatorEntry.read(entry.payload, as: GroupRecord.self) {
                        let start = writer.buffer.writerIndex
                        record.encode(into: &writer)
                        kinds.insert("group \(writer.buffer.getInteger(at: start, as: UInt8.self) ?? 0)")
                    }
                    again = writer.buffer
                default:
                    let content = try #require(PartitionEntry(decoding: entry.payload, sections: []))
                    kinds.insert("partition \(Self.kind(entry.payload))")
                    again = content.encoded
                }
                #expect(again == entry.payload, "group \(group), entry \(entry.index)")
            }
        }
        let expected = (1...13).map { "metadata \($0)" } + (1...7).map { "group \($0)" } + (0...2).map { "partition \($0)" }
        #expect(kinds == Set(expected))
    }

    private static func kind(_ payload: ByteBuffer) -> UInt8 { payload.getInteger(at: payload.readerIndex) ?? 0 }

    @Test func everyImageOfTheFirstReleaseIsReadAndWrittenTheSame() throws {
        let data = try #require(try ReleasedData.all().first { $0.format == 1 && $0.end == .stopped })
        let disk = try data.disk()
        let metadata = try #require(try MetadataCheckpoint.read(from: disk, directory: "metadata"))
        try expectSame("metadata/checkpoint", on: disk) { try metadata.write(to: disk, directory: "metadata") }

        let shard = try #require(metadata.image.shards?.groups.first)
        let directory = "coordinators/\(shard)"
        try expectSame("\(directory)/checkpoint", on: disk) {
            let magic: UInt64 = 0x4D41_5254_4C45_5443
            var checkpoint = try #require(try ImageCheckpoint.read(from: disk, directory: directory, magic: magic))
            var reader = EntryReader(checkpoint.image)
            let image = try GroupsImage(from: &reader)
            #expect(!image.groups.isEmpty)
            var writer = EntryWriter(featureLevel: FeatureLevel(1))
            image.encode(into: &writer)
            checkpoint.image = writer.buffer
            try checkpoint.write(to: disk, directory: directory, magic: magic)
        }

        var producers = 0
        for topic in metadata.image.topics.values {
            for partition in topic.partitions {
                let directory = "partitions/\(partition.group)"
                let opened = try PartitionLog.open(disk, directory: directory, configuration: LogConfiguration())
                let (configuration, image) = try #require(Partition.decodeOwnerState(opened.ownerState, sections: []))
                producers += image.producers.count
                var again = ByteBuffer()
                configuration.encode(into: &again)
                again.writeImmutableBuffer(image.encoded(at: FeatureLevel(1)))
                #expect(again == opened.ownerState)
                try expectSame("\(directory)/manifest", on: disk) {
                    let log = opened.log
                    let result = try log.beginCheckpoint(applied: opened.applied, ownerState: again).run()
                    #expect(result.isDurable)
                }
            }
        }
        #expect(producers > 0)
    }

    /// What is written anew has the same bytes as before.
    private func expectSame(_ path: String, on disk: SimulatedDisk, _ write: () throws -> Void) throws {
        let before = try disk.contents(path, max: 1 << 20)
        try write()
        #expect(try disk.contents(path, max: 1 << 20) == before, "\(path)")
    }
}
