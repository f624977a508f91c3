import Environment
import KafkaRecords
import NIOCore
import RecordLog

/// Consecutive objects of an ``ObjectList``, packed into a few bytes each, and a summary of them. It never changes.
///
/// The bytes begin with the length of the rest (4 bytes). Each object is a series of varints. The differences are from the previous
/// object, or from zero, and are zigzag-encoded:
///
///     offset count * 2 + flag | difference of the size | difference of the largest timestamp
///     if the flag is set: distance from the previous object's end | leader epoch | generation
package struct ObjectPage: Sendable {
    package let count: Int
    package let baseOffset: Int64
    package let endOffset: Int64
    package let size: Int64
    /// Of the smallest object.
    package let sizeMin: Int64
    package let maxTimestamp: Int64
    /// Whether each object has records and a timestamp.
    package let isTimed: Bool
    var stored: CheckpointPage

    /// - Parameter objects: not empty.
    init(_ objects: ArraySlice<ArchivedSegment>) { self.init(objects, packed: Self.pack(objects)) }

    /// nil if the bytes are invalid.
    init?(packed: ByteBuffer) {
        guard let objects = Self.unpack(packed), !objects.isEmpty else { return nil }
        self.init(objects[...], packed: packed)
    }

    private init(_ objects: ArraySlice<ArchivedSegment>, packed: ByteBuffer) {
        count = objects.count
        baseOffset = objects[objects.startIndex].baseOffset
        endOffset = objects[objects.endIndex - 1].endOffset
        size = objects.reduce(0) { $0 &+ $1.size }
        sizeMin = objects.reduce(.max) { min($0, $1.size) }
        maxTimestamp = objects.reduce(.min) { max($0, $1.maxTimestamp) }
        isTimed = objects.allSatisfy { $0.maxTimestamp >= 0 && !$0.isEmpty }
        stored = CheckpointPage(packed)
    }

    /// Reads one small file if the page is evicted.
    /// - Throws: `UnreadablePage`.
    package func objects() throws -> [ArchivedSegment] { objects(in: try stored.read()) }

    func objects(in packed: ByteBuffer) -> [ArchivedSegment] {
        ObjectListSteps.current?.add(count)
        guard let objects = Self.unpack(packed) else { violated("a page must be valid when it is created") }
        return objects
    }

    private static let lengthBytes = 4
    private static let origin = ArchivedSegment(baseOffset: 0, endOffset: 0, size: 0, maxTimestamp: 0, epoch: 0)

    static func pack(_ objects: ArraySlice<ArchivedSegment>) -> ByteBuffer {
        var bytes: [UInt8] = []
        func write(_ number: UInt64) {
            var number = number
            while number >= 0x80 {
                bytes.append(UInt8(truncatingIfNeeded: number) | 0x80)
                number >>= 7
            }
            bytes.append(UInt8(number))
        }
        func write(difference: Int64) { write(UInt64(bitPattern: (difference << 1) ^ (difference >> 63))) }
        var previous = origin
        for object in objects {
            let differs = (object.baseOffset, object.epoch, object.generation) != (previous.endOffset, previous.epoch, previous.generation)
            write(UInt64(object.endOffset - object.baseOffset) << 1 | (differs ? 1 : 0))
            write(difference: object.size &- previous.size)
            write(difference: object.maxTimestamp &- previous.maxTimestamp)
            if differs {
                write(difference: object.baseOffset &- previous.endOffset)
                write(UInt64(UInt32(bitPattern: object.epoch)))
                write(UInt64(object.generation))
            }
            previous = object
        }
        var packed = ByteBuffer(integer: UInt32(bytes.count))
        packed.writeBytes(bytes)
        return packed
    }

    /// The bytes of the next page; nil if the buffer ends before them.
    static func readPacked(_ buffer: inout ByteBuffer) -> ByteBuffer? {
        buffer.getInteger(at: buffer.readerIndex, as: UInt32.self).flatMap { buffer.readSlice(length: lengthBytes + Int($0)) }
    }

    /// nil if the bytes are invalid.
    static func unpack(_ packed: ByteBuffer) -> [ArchivedSegment]? {
        packed.withUnsafeReadableBytes { bytes -> [ArchivedSegment]? in
            var position = lengthBytes
            func read() -> UInt64? {
                var number: UInt64 = 0
                var shift: UInt64 = 0
                while position < bytes.count, shift < 64 {
                    let byte = bytes[position]
                    position += 1
                    number |= UInt64(byte & 0x7F) << shift
                    if byte < 0x80 { return number }
                    shift += 7
                }
                return nil
            }
            func readDifference() -> Int64? { read().map { Int64(bitPattern: $0 >> 1) ^ -Int64($0 & 1) } }
            var objects: [ArchivedSegment] = []
            var object = origin
            while position < bytes.count {
                guard let head = read(), let size = readDifference(), let time = readDifference() else { return nil }
                object.baseOffset = object.endOffset
                if head & 1 == 1 {
                    guard let gap = readDifference(), let epoch = read().flatMap({ UInt32(exactly: $0) }),
                        let generation = read().flatMap({ UInt32(exactly: $0) })
                    else { return nil }
                    object.baseOffset &+= gap
                    object.epoch = Int32(bitPattern: epoch)
                    object.generation = generation
                }
                object.endOffset = object.baseOffset &+ Int64(head >> 1)
                object.size &+= size
                object.maxTimestamp &+= time
                guard object.baseOffset >= 0, object.endOffset > object.baseOffset, object.size > 0 else { return nil }
                objects.append(object)
            }
            return objects
        }
    }
}

extension ArchivedSegment {
    /// Whether compaction has left only one batch, which has no records.
    package var isEmpty: Bool { size == RecordBatchHeader.byteCount }
}
