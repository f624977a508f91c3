package import Authorization
package import Environment
package import KafkaProtocol
import Synchronization

/// An operation that a client attempted and that the ACLs deny.
package struct Refusal: Hashable, Sendable {
    package var principal: Name
    package var address: String
    package var operation: AccessOperation
    package var type: ResourceType
    package var name: Name

    package init(principal: Name, address: String, operation: AccessOperation, type: ResourceType, name: Name) {
        self.principal = principal
        self.address = address
        self.operation = operation
        self.type = type
        self.name = name
    }
}

/// The recent denials of a node, so that an operator sees who lacks an ACL. Any thread.
///
/// A full list drops the oldest denials of the principals that have the most, so one busy client cannot hide the others.
package final class Refusals: Sendable {
    package struct Count: Sendable {
        package var times = 0
        package var last = WallTime(milliseconds: 0)
        /// Orders denials within one millisecond.
        fileprivate var serial = 0
    }

    /// Denials of the same kind are logged once, with the name of the first resource.
    private struct Kind: Hashable {
        var principal: Name
        var operation: AccessOperation
        var type: ResourceType
    }

    private struct State {
        var counts: [Refusal: Count] = [:]
        var logged: Set<Kind> = []
        var serial = 0
        var dropped = 0
    }

    /// Different denials that are kept. A tenth of them is dropped at once, which spreads the cost of sorting.
    static let countMax = 1000
    /// Longer principals and resource names are shortened, so the list holds about 1 MiB at most. A topic name has at most 249 bytes.
    static let nameBytesMax = 512

    /// Whether denials are only recorded, and not enforced (``Authorizer/Settings/isTrial``).
    package let isTrial: Bool
    private let state = Mutex(State())
    private let audit: AuditLog?

    init(isTrial: Bool, audit: AuditLog? = nil) {
        self.isTrial = isTrial
        self.audit = audit
    }

    /// Records a denial, also in the audit log, and returns whether it is enforced.
    /// - Parameter listener: nil for work that the node does later on a client's behalf.
    package func note(_ refusal: Refusal, in environment: any NodeEnvironment, on listener: String? = nil, clientID: String? = nil) -> Bool
    {
        if let audit, audit.records(.denial) {
            var event = AuditEvent(
                .denial, "\(refusal.operation)", by: .init(refusal.principal.text, at: refusal.address, on: listener, id: clientID))
            event.add("\(refusal.type)", refusal.type == .cluster ? "" : refusal.name.text, isTrial ? .wouldBeDenied : .denied)
            audit.record(event)
        }
        var refusal = refusal
        refusal.principal = Self.shortened(refusal.principal)
        refusal.name = Self.shortened(refusal.name)
        let isNew = state.withLock { state in
            if state.counts.count >= Self.countMax, state.counts[refusal] == nil { Self.makeRoom(in: &state) }
            state.serial += 1
            let times = (state.counts[refusal]?.times ?? 0) + 1
            state.counts[refusal] = Count(times: times, last: environment.clock.wallTime, serial: state.serial)
            return state.logged.insert(Self.kind(of: refusal)).inserted
        }
        if isNew {
            environment.log(
                .info,
                "\(refusal.principal.text) at \(refusal.address) \(isTrial ? "would be" : "is") denied: no ACL allows "
                    + "\(refusal.operation) on \(ResourcePattern(refusal.type, refusal.name.text))")
        }
        return !isTrial
    }

    /// The latest first.
    package var all: [(refusal: Refusal, count: Count)] {
        state.withLock { state in state.counts.map { ($0.key, $0.value) } }.sorted { $0.1.serial > $1.1.serial }
    }

    /// How many entries were dropped from the list since the node started.
    package var dropped: Int { state.withLock { $0.dropped } }

    private static func kind(of refusal: Refusal) -> Kind {
        Kind(principal: refusal.principal, operation: refusal.operation, type: refusal.type)
    }

    private static func makeRoom(in state: inout State) {
        var seen: [Name: Int] = [:]
        // An entry's rank is the number of newer entries of its principal.
        let ranked = state.counts.sorted { $0.value.serial > $1.value.serial }.map { refusal, count in
            seen[refusal.principal, default: 0] += 1
            return (refusal: refusal, rank: seen[refusal.principal, default: 0], serial: count.serial)
        }
        for entry in ranked.sorted(by: { ($1.rank, $0.serial) < ($0.rank, $1.serial) }).prefix(countMax / 10) {
            state.counts[entry.refusal] = nil
            state.dropped += 1
        }
        state.logged.formIntersection(state.counts.keys.map(kind))
    }

    private static func shortened(_ name: Name) -> Name {
        let bytes = name.text.utf8
        guard bytes.count > nameBytesMax else { return name }
        return Name(String(decoding: bytes.prefix(nameBytesMax), as: UTF8.self) + "... (\(bytes.count) bytes)")
    }
}
