import KafkaRecords
import NIOCore
import Testing

/// Our decoders read more than Kafka's Java client does: what it cannot read must not lie in a partition, where its consumers would stick.
struct FramingTests {
    /// A batch with these bytes behind its header.
    private func batch(_ stream: Golden.Stream) throws -> ByteBuffer {
        let plain = try KafkaRecordsTests.batch(Golden.framed) {
            $0.producerID = 9
            $0.producerEpoch = 2
            $0.baseSequence = 17
        }
        var batch = ByteBuffer(bytes: plain.allBytes[..<61] + bytes(hex: stream.hex))
        batch.setInteger(Int32(batch.readableBytes - 12), at: 8)
        batch.forge(Int16(stream.codec.rawValue), at: 21)
        return batch
    }

    private func accept(_ batch: ByteBuffer, batchBytesMax: Int = 1 << 20) throws -> RecordBatch {
        var policy = TopicRecordPolicy()
        policy.batchBytesMax = batchBytesMax
        return try ProducedRecords.accept(batch, version: 9, policy: policy, now: 1_700_000_500_000)
    }

    @Test("What some clients cannot read is packed anew, with the same codec", arguments: Golden.unreadable)
    func recompression(stream: Golden.Stream) throws {
        let sent = try batch(stream)
        // Also where the other framing is a little larger, and the producer kept to the topic's limit.
        let stored = try accept(sent, batchBytesMax: sent.readableBytes)
        #expect(stored.bytes != sent)
        #expect(stored.hasValidChecksum)
        #expect(stored.header.codec == stream.codec)
        #expect(stored.header.producerID == 9 && stored.header.producerEpoch == 2 && stored.header.baseSequence == 17)
        #expect(try stored.records(limit: decompressedMax) == Golden.framed)
        #expect(try accept(stored.bytes).bytes == stored.bytes, "what we write ourselves needs no packing")
    }

    @Test("What all clients read is stored as it came", arguments: Golden.readable)
    func untouched(stream: Golden.Stream) throws {
        let sent = try batch(stream)
        let stored = try accept(sent)
        #expect(stored.bytes == sent)
        #expect(try stored.records(limit: decompressedMax) == Golden.framed)
    }

    /// Linked blocks may refer to 64 KiB before them: noise that comes again costs nothing there, and all of its bytes in blocks of their
    /// own.
    @Test("A batch that grows many times over when it is packed anew is MESSAGE_TOO_LARGE")
    func growth() throws {
        let (blockBytes, further) = (65_536, 20)
        func varint(_ value: Int) -> [UInt8] {
            [0, 7, 14].map { UInt8(((value << 1) >> $0) & 0x7F | 0x80) } + [UInt8((value << 1) >> 21)]
        }
        // One record whose value goes on to the last byte but one: length, attributes, two deltas, no key, value; no headers.
        let recordBytes = blockBytes * (further + 1)
        let fields = varint(recordBytes - 4) + [0, 0, 0, 1] + varint(recordBytes - 13)
        var random = TestRandom(seed: 5)
        let noise = (fields.count..<blockBytes).map { _ in UInt8.random(in: 0...255, using: &random) }
        // All but five bytes of a further block lie 65,535 bytes before it: 4 + 15 + 256 * 255 + 232 of them.
        let again = [0x0F, 0xFF, 0xFF] + [UInt8](repeating: 255, count: 256) + [232, 0x50, 0, 0, 0, 0, 0]

        var sent = ByteBuffer(bytes: try KafkaRecordsTests.batch([record(nil, "x")]).allBytes[..<61])
        sent.writeBytes([0x04, 0x22, 0x4D, 0x18, 0x40, 0x40, 0xC0])
        sent.writeInteger(UInt32(blockBytes) | 1 << 31, endianness: .little)
        sent.writeBytes(fields + noise)
        for _ in 0..<further {
            sent.writeInteger(UInt32(again.count), endianness: .little)
            sent.writeBytes(again)
        }
        sent.writeInteger(UInt32(0))
        sent.setInteger(Int32(sent.readableBytes - 12), at: 8)
        sent.forge(Int16(CompressionCodec.lz4.rawValue), at: 21)

        #expect(try accept(sent, batchBytesMax: 2 << 20).header.sizeInBytes > recordBytes)
        #expect {
            try accept(sent, batchBytesMax: sent.readableBytes)
        } throws: { ($0 as? RecordsError)?.errorCode == 10 }
    }
}
