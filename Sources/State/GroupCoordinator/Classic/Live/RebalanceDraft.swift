import Coordination
import Environment

/// The details collected while a rebalance is being prepared. They become a ``RebalanceFact`` when the generation is formed.
struct RebalanceDraft {
    /// Nil if the rebalance was already in progress when this node became the leader, at ``begun``.
    let begunAt: WallTime?
    let begun: Instant
    private(set) var causes: [RebalanceCause] = []
    var lastToJoin: String?

    init(begunAt: WallTime?, begun: Instant) {
        self.begunAt = begunAt
        self.begun = begun
    }

    /// Adds a cause. A repeated cause of the same kind for the same member replaces the earlier one.
    mutating func note(_ cause: RebalanceCause) {
        let known = causes.firstIndex { !$0.member.isEmpty && $0.member == cause.member && $0.kind == cause.kind }
        if let known {
            causes[known] = cause
        } else if causes.count < RebalanceFact.causesMax {
            causes.append(cause)
        }
    }

    func fact(generation: Int32, members: Int, at decision: GroupDecision) -> RebalanceFact {
        let took = (decision.now - begun).milliseconds
        let begunAt = begunAt ?? WallTime(milliseconds: decision.wallTime.milliseconds.saturatingAdd(-took))
        return RebalanceFact(
            generation: generation, begunAt: begunAt, causes: causes, joinMilliseconds: took, lastToJoin: lastToJoin,
            members: Int32(clamping: members))
    }
}

extension RebalanceCause {
    static let detailBytesMax = 256

    init(_ kind: Kind, of member: LiveMember, reason: String? = nil, milliseconds: Int64 = 0) {
        self.init(
            kind, member: member.id, clientID: member.info.clientID, instanceID: member.info.instanceID, detail: Self.cut(reason ?? ""),
            milliseconds: milliseconds)
    }

    /// Truncates to ``detailBytesMax`` at a character boundary.
    private static func cut(_ text: String) -> String {
        guard text.utf8.count > detailBytesMax else { return text }
        var bytes = 0
        return String(
            text.prefix { character in
                bytes += character.utf8.count
                return bytes <= detailBytesMax
            })
    }
}
