import Environment
import NIOCore
import Raft
import Replication

/// A machine whose whole state is one image: the numbers proposed so far, in order.
final class NumbersMachine: StateMachine {
    private(set) var numbers: [UInt64] = []
    private let disk: any Disk
    private let directory: String
    var replica: Replica?
    /// Takes a snapshot only with records that belong to it, and never has enough of them.
    var needsRecords = false
    /// Has records to give, as many as are asked for.
    var hasRecords = false
    /// Without records to give: it has lost them, rather than deleted them.
    var hasLostRecords = false
    /// Bytes of records that have come.
    var recordBytes: Int64 { intake?.taken ?? 0 }
    private var intake: StalledIntake?

    init(disk: any Disk, directory: String = "numbers") {
        self.disk = disk
        self.directory = directory
    }

    func replay(_ entries: [LogEntry], at now: Instant) -> Int {
        for entry in entries where entry.kind == .normal {
            if let number = entry.payload.getInteger(at: entry.payload.readerIndex, as: UInt64.self) { numbers.append(number) }
        }
        return entries.count
    }

    func roleChanged(_ role: GroupRole, at now: Instant) {}

    func beginCheckpoint(_ mark: SnapshotMark) -> Checkpoint? {
        let (disk, directory, bytes) = (disk, directory, file(mark, snapshot(at: mark)))
        return Checkpoint(work: { CheckpointOutcome { () throws(DiskError) in try Self.write(bytes, to: disk, directory) } })
    }

    func finishCheckpoint(_ mark: SnapshotMark, _ outcome: CheckpointOutcome) {}

    func snapshot(at mark: SnapshotMark) -> ByteBuffer {
        var buffer = ByteBuffer(integer: UInt8(1))
        for number in numbers { buffer.writeInteger(number) }
        return buffer
    }

    func snapshotRecords(_ range: Range<Int64>, bytesMax: Int) -> SnapshotRecords {
        hasRecords ? .bytes(ByteBuffer(repeating: 0, count: bytesMax)) : hasLostRecords ? .behind : .gone
    }

    func receiveSnapshot(
        _ mark: SnapshotMark, _ head: ByteBuffer, after previous: (any SnapshotIntake)?
    ) -> (any SnapshotIntake)? {
        guard let next = Self.decode(head) else { return nil }
        if needsRecords {
            intake = StalledIntake(mark)
            return intake
        }
        let (disk, directory, bytes) = (disk, directory, file(mark, head))
        return ImageIntake(
            mark, write: { () throws(DiskError) in try Self.write(bytes, to: disk, directory) },
            adopt: { [unowned self] in numbers = next })
    }

    func remove(at now: Instant) {}

    /// What a start finds: nil if there is no checkpoint.
    func load() throws -> SnapshotMark? {
        guard try disk.exists("\(directory)/image") else { return nil }
        let file = try disk.open("\(directory)/image", .read)
        var bytes = ByteBuffer()
        let count = Int(try file.size())
        try bytes.writeWithUnsafeMutableBytes(minimumWritableBytes: count) { raw in
            try file.read(at: 0, into: UnsafeMutableRawBufferPointer(rebasing: raw[..<count]))
        }
        guard let (index, term) = bytes.readMultipleIntegers(as: (UInt64, UInt64).self), let members = Configuration(reading: &bytes),
            let numbers = Self.decode(bytes)
        else { return nil }
        self.numbers = numbers
        return SnapshotMark(index: LogIndex(index), term: Term(term), configuration: members)
    }

    private func file(_ mark: SnapshotMark, _ image: ByteBuffer) -> ByteBuffer {
        var bytes = ByteBuffer()
        bytes.writeInteger(mark.index.rawValue)
        bytes.writeInteger(mark.term.rawValue)
        mark.configuration.encode(into: &bytes)
        bytes.writeImmutableBuffer(image)
        return bytes
    }

    private static func decode(_ bytes: ByteBuffer) -> [UInt64]? {
        var bytes = bytes
        guard bytes.readInteger(as: UInt8.self) == 1, bytes.readableBytes.isMultiple(of: 8) else { return nil }
        var numbers: [UInt64] = []
        while let number = bytes.readInteger(as: UInt64.self) { numbers.append(number) }
        return numbers
    }

    private static func write(_ bytes: ByteBuffer, to disk: any Disk, _ directory: String) throws(DiskError) {
        try disk.createDirectory(directory)
        let file = try disk.open("\(directory)/image.tmp", .create)
        try file.truncate(to: 0)
        let written = bytes.withUnsafeReadableBytes { raw -> Result<Void, DiskError> in
            do throws(DiskError) { return .success(try file.write(at: 0, [raw])) } catch { return .failure(error) }
        }
        try written.get()
        try file.sync()
        try disk.rename("\(directory)/image.tmp", to: "\(directory)/image")
        try disk.syncDirectory(directory)
        try disk.syncDirectory("")
    }
}

/// Never gets what it needs.
private final class StalledIntake: SnapshotIntake {
    let mark: SnapshotMark
    private(set) var taken: Int64 = 0
    var needs: Range<Int64>? { taken..<Int64.max }

    init(_ mark: SnapshotMark) { self.mark = mark }

    func take(_ records: ByteBuffer) { taken += Int64(records.readableBytes) }

    func beginInstall() throws(SnapshotHeldUp) -> Checkpoint { throw SnapshotHeldUp("it needs records") }
    func finishInstall(_ outcome: CheckpointOutcome) {}
}
