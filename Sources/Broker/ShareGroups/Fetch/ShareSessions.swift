import ClusterMetadata
import Environment
import Gateway
import KafkaProtocol
import Synchronization

/// A partition as ShareFetch and ShareAcknowledge name it.
struct SharedPartition: Hashable, Sendable {
    var topicID: KafkaUUID
    var index: Int32
}

/// The share sessions of a node (KIP-932). A session ends with its connection, but any connection may continue it. Any thread.
final class ShareSessions: Sendable {
    struct Key: Hashable, Sendable {
        var group: Name
        var member: Name
        /// Set for a session that an entry node has opened. It belongs to its channel alone.
        var channel: ConnectionID?
    }

    struct Session: Sendable {
        /// Identifies the session's locks. A session that replaces another inherits it.
        var number: UInt64
        var connection: ConnectionID
        var nextEpoch: Int32 = 1
        var partitions: [SharedPartition] = []
        /// Chooses the partition that a fetch tries first.
        var fetches = 0
        /// Changes with `partitions`. No two sessions with partitions have the same.
        var layout: UInt64 = 0

        /// - Returns: whether the partitions have changed.
        fileprivate mutating func change(adding added: [SharedPartition], removing removed: [SharedPartition]) -> Bool {
            // Most requests name only the few partitions that they acknowledge. A search for those is far cheaper than hashing all.
            if removed.isEmpty, added.count <= 32, added.allSatisfy({ partitions.contains($0) }) { return false }
            var seen = Set(removed)
            let old = partitions
            partitions = (old + added).filter { seen.insert($0).inserted }
            return partitions != old
        }
    }

    enum Refusal: Error, Equatable {
        case notFound
        case wrongEpoch
        case limit(setting: String)
    }

    private struct State {
        var sessions: [Key: Session] = [:]
        var countByGroup: [Name: Int] = [:]
        var lastNumber: UInt64 = 0
        var lastLayout: UInt64 = 0
    }

    static let initialEpoch: Int32 = 0
    static let finalEpoch: Int32 = -1

    let budget: ShareBudget
    private let nodeLimit: (count: Int, setting: String)
    private let groupSessionsMax: Int
    private let partitionsMax: Int
    private let state = Mutex(State())

    init(_ limits: Limits, staticConfigs: [String: String]) {
        budget = ShareBudget(bytesMax: limits.memory.shareGroups)
        nodeLimit = (ShareDeliveryConfigs.sessionsMax.value(in: staticConfigs), ShareDeliveryConfigs.sessionsMax.name)
        groupSessionsMax = limits.shares.groupSessionsMax
        partitionsMax = limits.connections.requestWorkMax
    }

    /// Opens, replaces, continues or closes a session, as the epoch says.
    /// - Parameter changes: nil for ShareAcknowledge.
    func advance(
        _ key: Key, epoch: Int32, on connection: ConnectionID, changes: (added: [SharedPartition], removed: [SharedPartition])?
    ) -> Result<Session, Refusal> {
        state.withLock { state in
            let old = state.sessions[key]
            var session: Session
            if epoch == Self.initialEpoch {
                if old == nil {
                    guard state.sessions.count < nodeLimit.count else { return .failure(.limit(setting: nodeLimit.setting)) }
                    guard state.countByGroup[key.group] ?? 0 < groupSessionsMax else {
                        return .failure(.limit(setting: "limits.shares.group-sessions-max"))
                    }
                    state.lastNumber += 1
                }
                session = Session(number: old?.number ?? state.lastNumber, connection: connection, fetches: old?.fetches ?? 0)
            } else {
                guard let old else { return .failure(.notFound) }
                if epoch == Self.finalEpoch {
                    store(nil, as: key, in: &state)
                    return .success(old)
                }
                guard epoch == old.nextEpoch else { return .failure(.wrongEpoch) }
                session = old
                session.nextEpoch = epoch == .max ? 1 : epoch + 1
            }
            if let changes {
                if session.change(adding: changes.added, removing: changes.removed) {
                    state.lastLayout += 1
                    session.layout = state.lastLayout
                }
                session.fetches += 1
            }
            guard session.partitions.count <= partitionsMax else { return .failure(.limit(setting: "limits.connections.request-work-max")) }
            // Large sessions must leave room for ordinary ones.
            let bytes = Self.bytes(of: session, key)
            if bytes > Self.bytes(of: old, key), bytes > 8192 ? budget.isTight : budget.isFull {
                return .failure(.limit(setting: ShareBudget.setting))
            }
            store(session, as: key, in: &state)
            return .success(session)
        }
    }

    /// Closes a session, unless another connection has replaced it.
    /// - Returns: its number.
    func close(_ key: Key, of connection: ConnectionID) -> UInt64? {
        state.withLock { state in
            guard let session = state.sessions[key], session.connection == connection else { return nil }
            store(nil, as: key, in: &state)
            return session.number
        }
    }

    /// Those of the sessions that still belong to the connection.
    func filter(_ keys: Set<Key>, ownedBy connection: ConnectionID) -> Set<Key> {
        state.withLock { state in keys.filter { state.sessions[$0]?.connection == connection } }
    }

    private func store(_ session: Session?, as key: Key, in state: inout State) {
        let old = state.sessions[key]
        state.sessions[key] = session
        budget.add(Self.bytes(of: session, key) - Self.bytes(of: old, key))
        guard (old == nil) != (session == nil) else { return }
        let count = state.countByGroup[key.group, default: 0] + (old == nil ? 1 : -1)
        state.countByGroup[key.group] = count == 0 ? nil : count
    }

    private static func bytes(of session: Session?, _ key: Key) -> Int {
        session.map { 256 + key.group.text.utf8.count + $0.partitions.count * MemoryLayout<SharedPartition>.stride } ?? 0
    }
}
