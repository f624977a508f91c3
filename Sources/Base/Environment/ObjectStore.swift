public import NIOCore

/// An object store that outlives the cluster's machines: SeaweedFS or any other S3-compatible store.
///
/// Every call blocks on the network, so call it from a ``Lane``. A call that throws ``ObjectStoreError/unavailable(_:)`` may still have
/// taken effect.
public protocol ObjectStore: Sendable {
    /// Creates an object.
    /// - Throws: ``ObjectStoreError/exists`` if the name is in use. The existing object is unchanged.
    func create(_ name: String, _ content: ByteBuffer) throws(ObjectStoreError)
    /// Creates or overwrites an object.
    func replace(_ name: String, _ content: ByteBuffer) throws(ObjectStoreError)
    /// All bytes of an object.
    func read(_ name: String) throws(ObjectStoreError) -> ByteBuffer
    /// The bytes of an object in a range that is not empty. The result is shorter if the object ends within the range.
    func read(_ name: String, range: Range<Int>) throws(ObjectStoreError) -> ByteBuffer
    /// The last `bytes` bytes of an object, or the entire object if it is shorter.
    func readEnd(_ name: String, bytes: Int) throws(ObjectStoreError) -> ByteBuffer
    /// One page of the names with this prefix, in byte order. The store chooses the page size.
    /// - Parameter after: list only the names after this one; nil starts at the first.
    func list(_ prefix: String, after: String?) throws(ObjectStoreError) -> [String]
    /// Succeeds even if the object does not exist.
    func remove(_ name: String) throws(ObjectStoreError)
    /// Runs `body` for each number below `count`, and returns when all have finished. A remote store runs many at a time, so that their
    /// requests overlap. The default runs them in order.
    func concurrently(_ count: Int, _ body: @escaping @Sendable (Int) -> Void)
}

extension ObjectStore {
    public func concurrently(_ count: Int, _ body: @escaping @Sendable (Int) -> Void) {
        for number in 0..<count { body(number) }
    }

    /// The default suits stores in memory.
    public func read(_ name: String, range: Range<Int>) throws(ObjectStoreError) -> ByteBuffer {
        let content = try read(name)
        let range = range.clamped(to: 0..<content.readableBytes)
        return content.getSlice(at: content.readerIndex + range.lowerBound, length: range.count) ?? ByteBuffer()
    }

    /// Creates a small object that any cluster may write, to find out whether the store accepts uploads.
    package func createReadme() throws(ObjectStoreError) {
        try create("README.txt", ByteBuffer(string: "An archive of Martlet: martlet archive list shows what it holds.\n"))
    }

    /// All names with this prefix, in byte order.
    public func names(_ prefix: String) throws(ObjectStoreError) -> [String] {
        var names: [String] = []
        var pageEnds: Set<String> = []
        while case let page = try list(prefix, after: names.last), let last = page.last {
            guard pageEnds.insert(last).inserted else { throw .refused("its object listing does not advance past \(last)") }
            names += page
        }
        return names
    }
}

public enum ObjectStoreError: Error, Hashable, Sendable, CustomStringConvertible {
    case exists
    case notFound
    /// A permanent error: the settings or permissions are wrong.
    case refused(String)
    /// A retriable error: the store is unreachable or overloaded.
    case unavailable(String)
    /// The request was not sent, because this cluster does not own the archive.
    case notOwner(String)

    public var description: String {
        switch self {
        case .exists: "an object with that name already exists"
        case .notFound: "there is no such object"
        case .refused(let why): "the object store rejected the request: \(why)"
        case .unavailable(let why): "the object store is unavailable: \(why)"
        case .notOwner(let why): why
        }
    }
}
