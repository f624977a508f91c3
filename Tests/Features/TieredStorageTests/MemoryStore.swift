import Environment
import NIOCore
import Synchronization

/// A store that never fails, and lists three names a page, out of order.
final class MemoryStore: ObjectStore {
    private let objects = Mutex<[String: ByteBuffer]>([:])

    func create(_ name: String, _ content: ByteBuffer) throws(ObjectStoreError) { objects.withLock { $0[name] = content } }

    func replace(_ name: String, _ content: ByteBuffer) throws(ObjectStoreError) { try create(name, content) }

    func read(_ name: String) throws(ObjectStoreError) -> ByteBuffer {
        guard let content = objects.withLock({ $0[name] }) else { throw .notFound }
        return content
    }

    func readEnd(_ name: String, bytes: Int) throws(ObjectStoreError) -> ByteBuffer { try read(name) }

    func listPage(_ prefix: String, token: String?) -> ObjectListing {
        let names = objects.withLock { $0.keys.filter { $0.hasPrefix(prefix) && $0 > token ?? "" }.sorted() }
        return ObjectListing(names: names.prefix(3).reversed(), next: names.count > 3 ? names[2] : nil)
    }

    func remove(_ name: String) throws(ObjectStoreError) { objects.withLock { $0[name] = nil } }
}
