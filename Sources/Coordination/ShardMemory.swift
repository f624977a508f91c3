import Environment
import KafkaProtocol

/// The estimated memory of one consumer group or transactional id.
public protocol Footprint {
    /// Nothing is kept.
    init()
    var bytes: Int { get }
}

/// Counts what a shard keeps for each group or transactional id, and decides whether a request may add to it (`MemoryLimits.shardBytesMax`).
///
/// Each name is charged to the first user that makes it grow, and users divide the limit by `FairShare`. Only the leader counts. Owners are not
/// replicated: after an election a name has none until it grows again. Confined to the shard's core.
public final class ShardMemory<Size: Footprint> {
    private struct Entry {
        var size = Size()
        var owner: String?
    }

    public let bytesMax: Int
    /// Of all names.
    public private(set) var bytes = 0
    private var entries = NameTable<Entry>()
    private var bytesByOwner = NameTable<Int>()
    /// The request that was admitted last. A new name gets its owner from it when it is first counted.
    private var admitted: (name: String, user: String?)?
    private let rejected: (String) -> Void

    /// - Parameter rejected: gets the reason for each rejected request, for the log.
    public init(bytesMax: Int = .max, rejected: @escaping (String) -> Void = { _ in }) {
        self.bytesMax = bytesMax
        self.rejected = rejected
    }

    /// Nil: nothing is kept under the name.
    public subscript(_ name: String) -> Size? { entries[name]?.size }

    /// Whether `growth` more bytes may be kept under the name. A request that adds nothing is always admitted.
    /// - Parameter user: who sent the request; nil if that is not known.
    public func admits(_ growth: Int, for name: String, by user: String?) -> Bool {
        guard growth > 0 else { return true }
        let entry = entries[name]
        let owner = entry?.owner ?? user
        let unowned = entry?.owner == nil ? entry?.size.bytes ?? 0 : 0
        let own = (owner.flatMap { bytesByOwner[$0] } ?? 0) + unowned
        guard FairShare.allows(own: own + growth, total: bytes + growth, limit: bytesMax) else {
            rejected(
                "'\(name.prefix(bytesMax: 200))' needs \(growth) more bytes, but \(owner ?? "its user") already has \(own) and the "
                    + "coordinator shard \(bytes) of \(bytesMax) (limits.memory.shard-bytes-max; one user may have half)")
            return false
        }
        admitted = (name, user)
        return true
    }

    /// Records what is kept under the name now.
    public func update(_ name: String, _ change: (inout Size) -> Void) {
        var entry = entries[name] ?? Entry()
        count(entry, sign: -1)
        change(&entry.size)
        if entry.owner == nil, let admitted, admitted.name.hasSameBytes(as: name) { entry.owner = admitted.user }
        count(entry, sign: 1)
        entries[name] = entry.size.bytes == 0 ? nil : entry
    }

    public func removeAll() {
        entries = NameTable()
        bytesByOwner = NameTable()
        bytes = 0
        admitted = nil
    }

    private func count(_ entry: Entry, sign: Int) {
        let change = sign * entry.size.bytes
        bytes += change
        guard let owner = entry.owner else { return }
        let own = bytesByOwner[owner, default: 0] + change
        bytesByOwner[owner] = own == 0 ? nil : own
    }
}
