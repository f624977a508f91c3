import Environment
import NIOCore

/// Reads the payloads that references stand for, and verifies them.
struct ReferenceReader {
    /// The payload's bytes are damaged or gone.
    struct Unreadable: Error {
        let reason: String
    }

    private let disk: any Disk
    private let links: FileLinks
    private var open: (link: UInt64, file: any DiskFile)?

    init(on disk: any Disk, links: FileLinks) {
        self.disk = disk
        self.links = links
    }

    /// - Parameter encoded: the reference, with the head of its payload.
    /// - Throws: if the disk fails in a way that says nothing about the bytes.
    mutating func payload(of encoded: ByteBuffer) throws(DiskError) -> Result<ByteBuffer, Unreadable> {
        guard let reference = EntryReference(decoding: encoded) else { return .failure(Unreadable(reason: "its reference is invalid")) }
        var head = encoded
        head.moveReaderIndex(forwardBy: reference.headOffset)
        if reference.length == 0 { return .success(head) }
        do throws(DiskError) {
            if let payload = try Self.read(reference, after: head, from: file(of: reference)) { return .success(payload) }
            // sshfs caches a size for each name, so the link can look shorter than the file.
            if try disk.exists(reference.path), let payload = try Self.read(reference, after: head, from: disk.open(reference.path, .read))
            {
                return .success(payload)
            }
            return .failure(Unreadable(reason: "\(reference.path) is damaged at offset \(reference.position)"))
        } catch {
            guard error.isReadFailure || error.kind == .notFound else { throw error }
            return .failure(Unreadable(reason: error.description))
        }
    }

    /// The link looks like a copy, so an operator may have removed it. The file's own name usually leads to the same bytes.
    private mutating func file(of reference: EntryReference) throws(DiskError) -> any DiskFile {
        if let open, open.link == reference.link { return open.file }
        let link = links.path(of: reference.link, to: reference.path)
        let file = try disk.open(disk.exists(link) ? link : reference.path, .read)
        open = (reference.link, file)
        return file
    }

    /// - Returns: nil if the file does not have the referenced bytes.
    private static func read(_ reference: EntryReference, after head: ByteBuffer, from file: any DiskFile) throws(DiskError) -> ByteBuffer?
    {
        var payload = ByteBufferAllocator().buffer(capacity: head.readableBytes + reference.length)
        payload.writeImmutableBuffer(head)
        var failure: DiskError?
        let count = payload.writeWithUnsafeMutableBytes(minimumWritableBytes: reference.length) { space in
            do throws(DiskError) {
                let count = try file.read(at: reference.position, into: UnsafeMutableRawBufferPointer(rebasing: space[..<reference.length]))
                return reference.matches(UnsafeRawBufferPointer(rebasing: space[..<count])) ? count : 0
            } catch {
                failure = error
                return 0
            }
        }
        if let failure { throw failure }
        return count == reference.length ? payload : nil
    }
}
