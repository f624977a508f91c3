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
    /// One page of the names with this prefix. The store chooses the page size and the order. Use ``names(_:)`` for the whole listing.
    /// - Parameter token: the ``ObjectListing/next`` of the previous page; nil for the first page.
    func listPage(_ prefix: String, token: String?) throws(ObjectStoreError) -> ObjectListing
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

    /// All names with this prefix, sorted, each once.
    public func names(_ prefix: String) throws(ObjectStoreError) -> [String] {
        var names: Set<String> = []
        var pages = ListingPages(prefix, in: self)
        while let page = try pages.next() { names.formUnion(page) }
        return names.sorted()
    }

    /// One of the names with this prefix; nil if there is none.
    package func anyName(_ prefix: String) throws(ObjectStoreError) -> String? {
        var pages = ListingPages(prefix, in: self)
        return try pages.next()?.first
    }
}

/// One page of a listing.
public struct ObjectListing: Sendable {
    /// In any order. It may be empty although more pages follow, as where many objects were deleted from a versioned bucket.
    public var names: [String]
    /// The continuation token; nil on the last page.
    public var next: String?

    public init(names: [String], next: String? = nil) {
        self.names = names
        self.next = next
    }
}

/// Follows the continuation tokens of a listing.
///
/// It assumes no order, and a name may occur on several pages. SeaweedFS, for example, sorts a versioned object as `NAME.versions`.
package struct ListingPages {
    /// The consecutive pages without a new name after which a listing counts as endless. Each skips up to 1,000 deleted objects.
    private static let stalledPagesMax = 10_000

    private let prefix: String
    private let store: any ObjectStore
    private var token: String?
    private var hasEnded = false
    private var tokens: Set<String> = []
    /// The last name of each page, which shows a repeated page without keeping all names.
    private var pageEnds: Set<String> = []
    private var stalledPages = 0

    package init(_ prefix: String, in store: any ObjectStore) {
        self.prefix = prefix
        self.store = store
    }

    /// The next page that is not empty; nil at the end. Blocks.
    package mutating func next() throws(ObjectStoreError) -> [String]? {
        while !hasEnded {
            let page = try store.listPage(prefix, token: token)
            let isNew = page.names.last.map { pageEnds.insert($0).inserted } ?? false
            stalledPages = isNew ? 0 : stalledPages + 1
            if let next = page.next, !tokens.insert(next).inserted || stalledPages > Self.stalledPagesMax {
                throw .unavailable("its listing of the objects under \(prefix) does not advance")
            }
            token = page.next
            hasEnded = page.next == nil
            if !page.names.isEmpty { return page.names }
        }
        return nil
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
