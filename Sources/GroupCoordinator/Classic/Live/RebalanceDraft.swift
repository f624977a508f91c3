import Coordination
import Environment

/// What is noted of a rebalance while it is prepared; becomes a ``RebalanceFact`` with its generation.
struct RebalanceDraft {
    /// nil: it was under way when this node began to lead, at ``begun``.
    let begunAt: WallTime?
    let begun: Instant
    private(set) var causes: [RebalanceCause] = []
    var lastToJoin: String?

    init(begunAt: WallTime?, begun: Instant) {
        self.begunAt = begunAt
        self.begun = begun
    }

    /// What goes on, as a member's silence does, is told once, as it was last.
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

    /// Whole characters within the limit.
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
