import Environment
import KafkaRecords

/// Reads what is left of a segment file that has an invalid header. A block that the device cannot read appears as zeros. Blocks.
struct DamagedFile {
    private static let blockBytes: Int64 = 4096
    private static let stepBytes: Int64 = 1 << 20
    private static let magicPosition = 16
    private static let magic: UInt8 = 2

    private let file: any DiskFile

    init(_ file: any DiskFile) { self.file = file }

    /// The position of the first batch within `bytes` that has a valid checksum, offsets in this range, and at least this leader epoch.
    func findBatch(in bytes: Range<Int64>, offsets: Range<Int64>, epochMin: Int32) throws(RecordLogError) -> Int64? {
        for start in stride(from: bytes.lowerBound, to: bytes.upperBound, by: Int(Self.stepBytes)) {
            let end = min(start + Self.stepBytes + Int64(Self.magicPosition), bytes.upperBound)
            let chunk = try onDisk { () throws(DiskError) in try read(start..<end) }
            for index in chunk.indices.dropFirst(Self.magicPosition) where chunk[index] == Self.magic {
                let position = start + Int64(index - Self.magicPosition)
                var scanner = BatchScanner(
                    file, from: position, offset: offsets.lowerBound, limit: bytes.upperBound, endOffset: offsets.upperBound)
                do throws(RecordLogError) {
                    guard let frame = try scanner.next(), frame.header.partitionLeaderEpoch >= epochMin else { continue }
                    if try scanner.checksum(of: frame) == frame.header.crc { return position }
                } catch {
                    guard case .corrupt = error else { throw error }
                }
            }
        }
        return nil
    }

    /// Writes these ranges of bytes one after another into an empty file.
    func copy(_ ranges: [Range<Int64>], to target: any DiskFile) throws(DiskError) {
        var size: Int64 = 0
        for range in ranges {
            for start in stride(from: range.lowerBound, to: range.upperBound, by: Int(Self.stepBytes)) {
                let chunk = try read(start..<min(start + Self.stepBytes, range.upperBound))
                try chunk.withUnsafeBufferPointer { (raw) throws(DiskError) in try target.write(at: size, [UnsafeRawBufferPointer(raw)]) }
                size += Int64(chunk.count)
            }
        }
    }

    private func read(_ range: Range<Int64>) throws(DiskError) -> [UInt8] {
        var bytes = [UInt8](repeating: 0, count: range.count)
        try bytes.withUnsafeMutableBufferPointer { (buffer) throws(DiskError) in
            let raw = UnsafeMutableRawBufferPointer(buffer)
            var position = range.lowerBound
            while position < range.upperBound {
                let end = min(range.upperBound, position - position % Self.blockBytes + Self.blockBytes)
                let piece = UnsafeMutableRawBufferPointer(rebasing: raw[Int(position - range.lowerBound)..<Int(end - range.lowerBound)])
                do throws(DiskError) {
                    _ = try file.read(at: position, into: piece)
                } catch {
                    guard error.isReadFailure else { throw error }
                    piece.initializeMemory(as: UInt8.self, repeating: 0)
                }
                position = end
            }
        }
        return bytes
    }
}
