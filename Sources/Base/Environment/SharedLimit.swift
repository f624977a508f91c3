import Synchronization

/// A sum to which each core of a node contributes a part. Any thread.
public final class NodeTotal: Sendable {
    /// One core's contribution. Confined to that core.
    public struct Part {
        public private(set) var own = 0
        private let sum: NodeTotal

        public init(of sum: NodeTotal) { self.sum = sum }

        /// The sum of all parts.
        public var total: Int { sum.value.load(ordering: .relaxed) }

        public mutating func set(_ amount: Int) {
            guard amount != own else { return }
            sum.value.wrappingAdd(amount - own, ordering: .relaxed)
            own = amount
        }
    }

    private let value = Atomic(0)

    public init() {}
}

/// A limit of a node that its cores share, so that a busy core can use what the others leave.
///
/// A quarter of an equal share is reserved for each core. A core may take any free amount up to an equal share. Beyond that it borrows, and
/// leaves one more reserve free. As other cores grow into that, the borrower's allowance falls back to an equal share. A single busy core
/// so gets three quarters of the limit, and the cores together never get more than the limit.
public struct SharedLimit: Sendable {
    /// One core's use of the limit. Confined to that core. Below its reserve it touches no shared memory.
    public struct Share {
        private let limit: SharedLimit
        /// What the cores use beyond their reserves.
        private var excess: NodeTotal.Part

        /// The owner may set it above ``allowance``, for something that it cannot refuse or divide.
        public var used = 0 {
            didSet { excess.set(max(0, used - limit.reserve)) }
        }

        public init(of limit: SharedLimit) {
            self.limit = limit
            excess = NodeTotal.Part(of: limit.excess)
        }

        /// The core may use this much whatever the others do.
        public var reserve: Int { limit.reserve }

        /// How much the core may use now, including what it uses.
        public var allowance: Int {
            let available = limit.reserve + limit.unreserved - (excess.total - excess.own)
            return max(limit.reserve, min(limit.equalShare, available), available - limit.reserve)
        }

        public var isExceeded: Bool { used > limit.reserve && used > allowance }

        /// Whether the core has borrowed what another core now needs. A cache must then shrink, even if it is idle.
        public var mustYield: Bool { used > limit.equalShare && used > allowance }
    }

    private let equalShare: Int
    private let reserve: Int
    private let unreserved: Int
    private let excess = NodeTotal()

    public init(_ limit: Int, cores: Int) {
        equalShare = limit / cores
        reserve = cores == 1 ? limit : equalShare / 4
        unreserved = limit - cores * reserve
    }
}
