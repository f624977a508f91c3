import Algorithms

/// How far one member has moved towards its target assignment (KIP-848). It does not depend on what is assigned.
///
/// A member first revokes what is not in its target. Only then does it reach the target's epoch and get the items that nobody else holds.
package struct Reconciliation<Item: Hashable & Comparable & Sendable>: Equatable, Sendable {
    package struct Holding: Equatable, Sendable {
        package var item: Item
        /// The member epoch in which the member got the item (KIP-1251).
        package var since: Int32
    }

    /// The member epoch: that of the last target which the member has reached. 0 before the first.
    package internal(set) var epoch: Int32 = 0
    /// The epoch before. The member still has it if a response was lost.
    package internal(set) var previousEpoch: Int32 = 0
    /// Sorted by item.
    package internal(set) var assigned: [Holding] = []
    /// What the member was told to give up and still holds. Sorted by item.
    package internal(set) var revoking: [Holding] = []

    /// Everything that no other member may get.
    var holdings: [Holding] { revoking.isEmpty ? assigned : (assigned + revoking).sorted { $0.item < $1.item } }

    func hasReached(_ target: [Item], epoch targetEpoch: Int32) -> Bool {
        // At the target's epoch, everything that is assigned belongs to the target.
        epoch == targetEpoch && revoking.isEmpty && assigned.count == target.count
    }

    /// The items of the target that the member does not have yet.
    func awaited(of target: [Item]) -> [Item] { target.filter { Self.find($0, in: assigned) == nil } }

    func isAssignment(_ owned: Set<Item>) -> Bool { owned.count == assigned.count && assigned.allSatisfy { owned.contains($0.item) } }

    func hasSameAssignment(as other: Self) -> Bool { assigned.elementsEqual(other.assigned) { $0.item == $1.item } }

    /// The next step towards a target.
    /// - Parameters:
    ///   - target: sorted.
    ///   - owned: what the member says that it owns; nil if it does not say.
    ///   - isHeld: whether any member holds the item, this one included.
    func advanced(to target: [Item], epoch targetEpoch: Int32, owned: Set<Item>?, isHeld: (Item) -> Bool) -> Self {
        func ownsAny(of holdings: [Holding]) -> Bool { holdings.contains { owned?.contains($0.item) ?? true } }
        // Until it has revoked, a member hears of no newer target. Otherwise its acknowledgement could be for either.
        if ownsAny(of: revoking) { return self }
        var next = self
        let surplus = assigned.filter { !target.containsSorted($0.item) }
        if ownsAny(of: surplus) {
            next.assigned.removeAll { !target.containsSorted($0.item) }
            next.revoking = surplus
            return next
        }
        next.revoking = []
        next.assigned = target.compactMap { item in
            if let kept = Self.find(item, in: assigned) { return kept }
            return !isHeld(item) || Self.find(item, in: revoking) != nil ? Holding(item: item, since: targetEpoch) : nil
        }
        if epoch != targetEpoch {
            next.previousEpoch = epoch
            next.epoch = targetEpoch
        }
        return next
    }

    /// Adds assigned items to those that the member is revoking.
    mutating func alsoRevoke(where isSurplus: (Item) -> Bool) {
        let surplus = assigned.filter { isSurplus($0.item) }
        guard !surplus.isEmpty else { return }
        assigned.removeAll { isSurplus($0.item) }
        revoking = (revoking + surplus).sorted { $0.item < $1.item }
    }

    /// The state of a member whose client has stopped, and whose successor inherits the assignment.
    var vacated: Self {
        Self(epoch: epoch, previousEpoch: 0, assigned: assigned.map { Holding(item: $0.item, since: 0) }, revoking: [])
    }

    private static func find(_ item: Item, in holdings: [Holding]) -> Holding? {
        let index = holdings.partitioningIndex { $0.item >= item }
        return index < holdings.count && holdings[index].item == item ? holdings[index] : nil
    }
}

extension Array where Element: Comparable {
    /// A binary search. The array must be sorted.
    func containsSorted(_ element: Element) -> Bool {
        let index = partitioningIndex { $0 >= element }
        return index < count && self[index] == element
    }
}
