public import NIOCore

/// A store of objects that outlives this cluster's machines: SeaweedFS, or another that speaks S3.
///
/// Every call waits for the network: it is for a lane. After ``ObjectStoreError/unavailable(_:)`` it may have been carried out all the same.
public protocol ObjectStore: Sendable {
    /// Makes an object.
    /// - Throws: ``ObjectStoreError/exists`` if there is one of that name: it stays as it is.
    func create(_ name: String, _ content: ByteBuffer) throws(ObjectStoreError)
    /// Makes an object, or puts it in the place of the one that has its name.
    func replace(_ name: String, _ content: ByteBuffer) throws(ObjectStoreError)
    /// All bytes of an object.
    func read(_ name: String) throws(ObjectStoreError) -> ByteBuffer
    /// So many of its last bytes, or all if it has fewer.
    func readEnd(_ name: String, bytes: Int) throws(ObjectStoreError) -> ByteBuffer
    /// The names that begin like this, in the order of their bytes: so many as the store tells at a time.
    /// - Parameter after: those behind this one; nil: from the first.
    func list(_ prefix: String, after: String?) throws(ObjectStoreError) -> [String]
    /// An object that is not there is as good as removed.
    func remove(_ name: String) throws(ObjectStoreError)
}

extension ObjectStore {
    /// All names that begin like this, in the order of their bytes.
    public func names(_ prefix: String) throws(ObjectStoreError) -> [String] {
        var names: [String] = []
        while case let page = try list(prefix, after: names.last), !page.isEmpty { names += page }
        return names
    }
}

public enum ObjectStoreError: Error, Hashable, Sendable, CustomStringConvertible {
    case exists
    case notFound
    /// The store does not do it, whenever it is asked: settings or rights are wrong.
    case refused(String)
    /// It cannot be reached, or has too much to do. Later it may.
    case unavailable(String)

    public var description: String {
        switch self {
        case .exists: "an object with that name already exists"
        case .notFound: "there is no such object"
        case .refused(let why): "the object store rejected the request: \(why)"
        case .unavailable(let why): "the object store is unavailable: \(why)"
        }
    }
}
