package import Environment
package import NIOCore
import RecordLog

/// One object of the archive's manifest. All kinds have the same frame:
///
///     magic "MMAN" 4 | version 2 | kind 1 | rank 8 | sequence 8 | body | CRC-32C of the preceding bytes 4
package struct ManifestFile: Equatable, Sendable {
    package enum Kind: UInt8, Sendable {
        case owner = 1
        case cluster, partition, page, mark
        case recoveryPoint = 8
        case offsetFileIndex, handover, receipt, heartbeat
    }

    /// Orders the versions of one file. A higher rank wins, and then a higher sequence.
    package struct Stamp: Comparable, Sendable {
        package var rank: Int64
        package var sequence: Int64

        package init(rank: Int64 = 0, sequence: Int64 = 0) {
            self.rank = rank
            self.sequence = sequence
        }

        package static func < (a: Stamp, b: Stamp) -> Bool { (a.rank, a.sequence) < (b.rank, b.sequence) }
    }

    /// What the store has under a name.
    package enum Found: Equatable, Sendable {
        case missing
        case damaged
        case file(ManifestFile)

        package var file: ManifestFile? { if case .file(let file) = self { file } else { nil } }
    }

    package var kind: Kind
    package var stamp: Stamp
    package var body: ByteBuffer

    private static let magic: UInt32 = 0x4D4D_414E
    private static let version: UInt16 = 1

    package init(_ kind: Kind, _ body: ByteBuffer, stamp: Stamp = Stamp()) {
        self.kind = kind
        self.body = body
        self.stamp = stamp
    }

    package var encoded: ByteBuffer {
        var writer = LogByteWriter(capacity: body.readableBytes + 32)
        writer.write(Self.magic)
        writer.write(Self.version)
        writer.write(kind.rawValue)
        writer.write(stamp.rank)
        writer.write(stamp.sequence)
        writer.write(body.readableBytesView)
        return ByteBuffer(bytes: writer.finishedWithChecksum())
    }

    /// - Throws: if a newer release wrote the file. It is not damaged, and must not be overwritten.
    package static func decode(_ content: ByteBuffer, as kind: Kind) throws(ArchiveObjectError) -> Found {
        guard var reader = ByteReader(checksummed: Array(content.readableBytesView)), reader.read(UInt32.self) == magic,
            let written = reader.read(UInt16.self)
        else { return .damaged }
        guard written <= version else {
            throw ArchiveObjectError(
                "the archive's manifest has format version \(written), but this version of Martlet supports only versions up to \(version)")
        }
        guard reader.read(UInt8.self) == kind.rawValue, let rank = reader.read(Int64.self), let sequence = reader.read(Int64.self),
            let body = reader.readBytes(reader.left)
        else { return .damaged }
        return .file(ManifestFile(kind, ByteBuffer(bytes: body), stamp: Stamp(rank: rank, sequence: sequence)))
    }

    /// Blocks.
    /// - Throws: ``ObjectStoreError``, ``ArchiveObjectError``.
    package static func read(_ name: String, as kind: Kind, in store: any ObjectStore) throws -> Found {
        let content: ByteBuffer
        do throws(ObjectStoreError) {
            content = try store.read(name)
        } catch {
            guard error == .notFound else { throw error }
            return .missing
        }
        return try decode(content, as: kind)
    }

    /// Pads a number with zeros, so that names sort by it.
    package static func digits(_ number: some BinaryInteger, _ count: Int = 10) -> String {
        let text = String(number)
        return String(repeating: "0", count: max(0, count - text.utf8.count)) + text
    }
}

/// A manifest file that changes over time. The store holds it twice, as `NAME.a` and `NAME.b`, and the copy with the higher stamp counts.
///
/// Not every store has conditional overwrites, so the late request of a deposed writer can replace a copy with an older version. A writer
/// reads each copy right before it replaces it, and gives up if it finds a newer one. It can therefore spoil only one of the two. The
/// second copy also covers the loss of an object.
package struct ManifestCopies: Sendable {
    package let name: String
    private let kind: ManifestFile.Kind
    private let copies: [ManifestFile.Found]

    /// Reads both copies. Blocks.
    /// - Throws: ``ObjectStoreError``, ``ArchiveObjectError``.
    package init(_ name: String, as kind: ManifestFile.Kind, in store: any ObjectStore) throws {
        self.name = name
        self.kind = kind
        copies = try Self.names(of: name).map { try ManifestFile.read($0, as: kind, in: store) }
    }

    package static func names(of name: String) -> [String] { ["\(name).a", "\(name).b"] }

    /// nil if no copy is intact.
    package var newest: ManifestFile? { copies.compactMap(\.file).max { $0.stamp < $1.stamp } }

    /// Whether neither copy exists.
    package var isAbsent: Bool { copies.allSatisfy { $0 == .missing } }

    /// Whether both copies are intact and equal.
    package var isWhole: Bool { copies[0].file != nil && copies[0] == copies[1] }

    /// - Returns: nil if neither copy exists.
    /// - Throws: if every copy that exists is damaged.
    package func intact() throws(ArchiveObjectError) -> ManifestFile? {
        if newest == nil, copies.contains(.damaged) { throw ArchiveObjectError("\(name) is damaged, and has no intact copy") }
        return newest
    }

    /// Replaces both copies. Blocks.
    /// - Throws: ``ObjectStoreError``; ``ArchiveObjectError`` if a later writer has written the file.
    package func replace(with body: ByteBuffer, stamp: ManifestFile.Stamp, in store: any ObjectStore) throws {
        let content = ManifestFile(kind, body, stamp: stamp).encoded
        let names = Self.names(of: name)
        try requireNoLaterWriter(than: stamp)
        try store.replace(names[0], content)
        try Self.require(ManifestFile.read(names[1], as: kind, in: store).file, isNotAfter: stamp, name)
        try store.replace(names[1], content)
    }

    package func requireNoLaterWriter(than stamp: ManifestFile.Stamp) throws(ArchiveObjectError) {
        try Self.require(newest, isNotAfter: stamp, name)
    }

    private static func require(_ file: ManifestFile?, isNotAfter stamp: ManifestFile.Stamp, _ name: String) throws(ArchiveObjectError) {
        if let file, file.stamp.rank > stamp.rank { throw ArchiveObjectError("a later leader has written \(name)") }
    }
}

extension ByteBuffer {
    mutating func writeManifestText(_ text: String) {
        writeInteger(UInt32(text.utf8.count))
        writeString(text)
    }

    mutating func readManifestText() -> String? { readInteger(as: UInt32.self).flatMap { readString(length: Int($0)) } }
}
