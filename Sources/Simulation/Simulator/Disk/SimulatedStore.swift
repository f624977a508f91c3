import Environment
import NIOCore
import Synchronization

/// A simulated cluster's connection to an object store, which outlives all nodes. Several clusters can share one ``SimulatedBucket``.
///
/// Until the faults stop, it fails requests, loses responses, has outages, leaves names out of listings and loses copies of manifests.
final class SimulatedStore: ObjectStore {
    enum Request: Equatable, Sendable {
        case read(String)
        case write(String)
        case list(String)
        case remove(String)
    }

    /// Runs before each request, and may reject it.
    typealias Interceptor = @Sendable (Request) -> ObjectStoreError?

    private struct State {
        var bucket: SimulatedBucket
        var random: SeededRandom
        var awayUntil: Int64 = 0
        var listsNothing = false
        var dropsHeartbeats = false
        var interceptor: Interceptor?
    }

    private let queue: EventQueue
    private let state: Mutex<State>
    /// A restore of an archive without a manifest depends on its listings, so a copy has honest ones.
    private let liesInListings: Bool

    /// The page size of a listing.
    private static let pageMax = 5
    /// A manifest takes many requests, and the real client retries each of them, so they fail this much less often.
    private static let manifestReliability = 10.0

    init(queue: EventQueue, random: SeededRandom, copying former: SimulatedStore? = nil) {
        self.queue = queue
        liesInListings = former == nil
        state = Mutex(State(bucket: SimulatedBucket(former?.objects ?? [:]), random: random))
    }

    /// The store without any faults.
    var bucket: SimulatedBucket { state.withLock { $0.bucket } }

    /// All objects, bypassing fault injection.
    var objects: [String: ByteBuffer] { bucket.objects }

    /// Uses the same bucket and prefix as another cluster from now on.
    func share(_ bucket: SimulatedBucket) { state.withLock { $0.bucket = bucket } }

    /// From now on, every listing is empty.
    func listNothing() { state.withLock { $0.listsNothing = true } }

    /// For scripted tests that compare the bucket's contents or count requests. A node that restarts then does not watch for a copy.
    func dropHeartbeats() { state.withLock { $0.dropsHeartbeats = true } }

    func intercept(_ interceptor: Interceptor?) { state.withLock { $0.interceptor = interceptor } }

    // MARK: - ObjectStore

    func create(_ name: String, _ content: ByteBuffer) throws(ObjectStoreError) {
        try answer(.write(name), about: name) { bucket throws(ObjectStoreError) in try bucket.create(name, content) }
    }

    func replace(_ name: String, _ content: ByteBuffer) throws(ObjectStoreError) {
        if name.hasPrefix("manifest/heartbeats/"), state.withLock({ $0.dropsHeartbeats }) { return }
        try answer(.write(name), about: name) { bucket throws(ObjectStoreError) in bucket.replace(name, content) }
        // Both copies of a manifest are equal now, so the store can lose one.
        if name.hasSuffix(".b"), hasFault(0.05), objects[name.dropLast() + "a"] == content {
            bucket.lose(hasFault(0.5) ? name : name.dropLast() + "a")
        }
    }

    func read(_ name: String) throws(ObjectStoreError) -> ByteBuffer {
        try answer(.read(name), about: name) { bucket throws(ObjectStoreError) in try bucket.read(name) }
    }

    func readEnd(_ name: String, bytes: Int) throws(ObjectStoreError) -> ByteBuffer {
        try answer(.read(name), about: name) { bucket throws(ObjectStoreError) in try bucket.readEnd(name, bytes: bytes) }
    }

    func listPage(_ prefix: String, token: String?) throws(ObjectStoreError) -> ObjectListing {
        var page = try answer(.list(prefix), about: prefix) { bucket throws(ObjectStoreError) in
            let names = bucket.list(prefix, after: token)
            let next = names.count > Self.pageMax ? names[Self.pageMax - 1] : nil
            // Not every store lists in order.
            return ObjectListing(names: names.prefix(Self.pageMax).reversed(), next: next)
        }
        if state.withLock({ $0.listsNothing }) { return ObjectListing(names: []) }
        if liesInListings, hasFault(0.2) { page.names.removeAll { _ in hasFault(0.5) } }
        return page
    }

    func remove(_ name: String) throws(ObjectStoreError) {
        try answer(.remove(name), about: name) { bucket throws(ObjectStoreError) in bucket.remove(name) }
    }

    private func hasFault(_ chance: Double) -> Bool { !queue.isCalm && state.withLock { $0.random.chance(chance) } }

    private func answer<Value>(
        _ request: Request, about name: String, _ act: (SimulatedBucket) throws(ObjectStoreError) -> Value
    ) throws(ObjectStoreError) -> Value {
        if let interceptor = state.withLock({ $0.interceptor }), let refusal = interceptor(request) { throw refusal }
        guard !queue.isCalm else { return try act(bucket) }
        if queue.now < state.withLock({ $0.awayUntil }) { throw .unavailable("it is away") }
        let draw = state.withLock { Double.random(in: 0..<1, using: &$0.random) }
        switch name.hasPrefix("manifest/") || name.hasPrefix("recovery/") ? draw * Self.manifestReliability : draw {
        case ..<0.02:
            let now = queue.now
            state.withLock { state in
                let length = Int64.random(in: 0...2_000_000_000, using: &state.random)
                state.awayUntil = now + length
            }
            throw .unavailable("it goes")
        case ..<0.1: throw .unavailable("it has too much to do")
        case ..<0.2:
            _ = try act(bucket)
            throw .unavailable("its answer was lost")
        default: return try act(bucket)
        }
    }
}

/// The objects under one prefix. It never fails, and it notices the deletion of an object that the manifest still names.
final class SimulatedBucket: ObjectStore {
    private let stored: Mutex<[String: ByteBuffer]>
    private let firstViolation = Mutex<String?>(nil)

    init(_ objects: [String: ByteBuffer]) { stored = Mutex(objects) }

    var objects: [String: ByteBuffer] { stored.withLock { $0 } }

    /// Describes the first deletion that a restore at that moment would have suffered from.
    var violation: String? { firstViolation.withLock { $0 } }

    /// Removes an object as a failing store would, without any node having asked for it.
    func lose(_ name: String) { stored.withLock { $0[name] = nil } }

    func create(_ name: String, _ content: ByteBuffer) throws(ObjectStoreError) {
        guard objects[name] == nil else { throw .exists }
        replace(name, content)
    }

    func replace(_ name: String, _ content: ByteBuffer) { stored.withLock { $0[name] = content } }

    func read(_ name: String) throws(ObjectStoreError) -> ByteBuffer {
        guard let content = objects[name] else { throw .notFound }
        return content
    }

    func readEnd(_ name: String, bytes: Int) throws(ObjectStoreError) -> ByteBuffer {
        var content = try read(name)
        content.moveReaderIndex(forwardBy: max(0, content.readableBytes - bytes))
        return content
    }

    func list(_ prefix: String, after: String?) -> [String] { objects.keys.filter { $0.hasPrefix(prefix) && $0 > after ?? "" }.sorted() }

    func listPage(_ prefix: String, token: String?) -> ObjectListing { ObjectListing(names: list(prefix, after: nil)) }

    func remove(_ name: String) {
        lose(name)
        if let problem = ManifestCheck.problem(afterDeleting: name, in: self) { firstViolation.withLock { $0 = $0 ?? problem } }
    }
}

extension ArchiveLimits {
    /// Chooses limits that a short run reaches.
    mutating func shrink(using chance: inout SeededRandom) {
        objectBytesMax = [300, 3000, 100_000].randomElement(using: &chance) ?? 3000
        delayMax = .milliseconds([100, 2000].randomElement(using: &chance) ?? 2000)
        copiesBytesMax = [1, 10_000].randomElement(using: &chance) ?? 10_000
        // A copy of the generator, so that the rest of the run does not depend on these draws.
        var own = chance
        manifestPageObjects = [2, 7, 512].randomElement(using: &own) ?? 7
        mergeObjectsMin = [2, 4].randomElement(using: &own) ?? 4
        keepReplaced = .milliseconds([1, 3000].randomElement(using: &own) ?? 1)
    }
}
