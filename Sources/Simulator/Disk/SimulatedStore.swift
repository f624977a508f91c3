import Environment
import NIOCore
import Synchronization

/// A simulated cluster's object store. It outlives all nodes. Until the faults stop, it fails requests, loses responses and has outages.
final class SimulatedStore: ObjectStore {
    private struct State {
        var objects: [String: ByteBuffer] = [:]
        var random: SeededRandom
        var awayUntil: Int64 = 0
    }

    private let queue: EventQueue
    private let state: Mutex<State>

    /// The page size of a listing.
    private static let pageMax = 5

    init(queue: EventQueue, random: SeededRandom, copying former: SimulatedStore? = nil) {
        self.queue = queue
        state = Mutex(State(objects: former?.objects ?? [:], random: random))
    }

    /// All objects, bypassing fault injection.
    var objects: [String: ByteBuffer] { state.withLock { $0.objects } }

    func create(_ name: String, _ content: ByteBuffer) throws(ObjectStoreError) {
        try answer { state throws(ObjectStoreError) in
            guard state.objects[name] == nil else { throw .exists }
            state.objects[name] = content
        }
    }

    func replace(_ name: String, _ content: ByteBuffer) throws(ObjectStoreError) {
        try answer { state throws(ObjectStoreError) in state.objects[name] = content }
    }

    func read(_ name: String) throws(ObjectStoreError) -> ByteBuffer {
        try answer { state throws(ObjectStoreError) in
            guard let content = state.objects[name] else { throw .notFound }
            return content
        }
    }

    func readEnd(_ name: String, bytes: Int) throws(ObjectStoreError) -> ByteBuffer {
        let content = try read(name)
        let count = min(bytes, content.readableBytes)
        return content.getSlice(at: content.writerIndex - count, length: count) ?? ByteBuffer()
    }

    func list(_ prefix: String, after: String?) throws(ObjectStoreError) -> [String] {
        try answer { state throws(ObjectStoreError) in
            Array(state.objects.keys.filter { $0.hasPrefix(prefix) && $0 > after ?? "" }.sorted().prefix(Self.pageMax))
        }
    }

    func remove(_ name: String) throws(ObjectStoreError) {
        try answer { state throws(ObjectStoreError) in state.objects[name] = nil }
    }

    private func answer<Value: Sendable>(
        _ act: (inout State) throws(ObjectStoreError) -> Value
    ) throws(ObjectStoreError) -> Value {
        try state.withLock { state throws(ObjectStoreError) in
            guard !queue.isCalm else { return try act(&state) }
            if queue.now < state.awayUntil { throw .unavailable("it is away") }
            switch Double.random(in: 0..<1, using: &state.random) {
            case ..<0.02:
                state.awayUntil = queue.now + Int64.random(in: 0...2_000_000_000, using: &state.random)
                throw .unavailable("it goes")
            case ..<0.1: throw .unavailable("it has too much to do")
            case ..<0.2:
                _ = try act(&state)
                throw .unavailable("its answer was lost")
            default: return try act(&state)
            }
        }
    }
}
