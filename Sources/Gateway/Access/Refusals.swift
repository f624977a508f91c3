import Authorization
import Environment
import KafkaProtocol
import Synchronization

/// Something that a client may not do, and wanted to.
struct Refusal: Hashable, Sendable {
    var principal: Name
    var address: String
    var operation: AccessOperation
    var type: ResourceType
    var name: Name
}

/// What was refused to clients lately, so that the cluster's owner sees who lacks a rule. Any thread.
final class Refusals: Sendable {
    struct Count: Sendable {
        var times = 0
        var last = WallTime(milliseconds: 0)
    }

    /// What the log has said already: it names one resource of each kind.
    private struct Kind: Hashable {
        var principal: Name
        var operation: AccessOperation
        var type: ResourceType
    }

    private struct State {
        var counts: [Refusal: Count] = [:]
        var told: Set<Kind> = []
    }

    /// Refusals that are remembered; then it begins anew.
    private static let countMax = 1000

    /// Whether nothing is refused yet (``Authorizer/Settings/isTrial``).
    let isTrial: Bool
    private let state = Mutex(State())

    init(isTrial: Bool) { self.isTrial = isTrial }

    /// - Returns: whether it is refused.
    func note(_ refusal: Refusal, in environment: any NodeEnvironment) -> Bool {
        let isNew = state.withLock { state in
            if state.counts.count >= Self.countMax, state.counts[refusal] == nil { state = State() }
            state.counts[refusal, default: Count()].times += 1
            state.counts[refusal]?.last = environment.clock.wallTime
            return state.told.insert(Kind(principal: refusal.principal, operation: refusal.operation, type: refusal.type)).inserted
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
    var all: [(refusal: Refusal, count: Count)] {
        state.withLock { state in state.counts.map { ($0.key, $0.value) } }.sorted { one, other in
            (other.count.last, one.refusal.principal, one.refusal.name) < (one.count.last, other.refusal.principal, other.refusal.name)
        }
    }
}
