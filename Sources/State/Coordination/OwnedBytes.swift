import KafkaProtocol

/// Bytes in total and by the user that they are charged to.
struct OwnedBytes {
    private(set) var total = 0
    private(set) var byOwner = NameTable<Int>()
    /// The user with the most bytes. If it shrinks below another, that one takes its place with its next change.
    private(set) var largest: (owner: String, bytes: Int) = ("", 0)

    func usage(of owner: String?) -> (own: Int, total: Int) { (owner.flatMap { byOwner[$0] } ?? 0, total) }

    /// - Parameter owner: nil if the bytes are charged to no user.
    mutating func add(_ change: Int, to owner: String?) {
        total += change
        guard let owner else { return }
        let own = byOwner[owner, default: 0] + change
        byOwner[owner] = own == 0 ? nil : own
        if own > largest.bytes || owner.hasSameBytes(as: largest.owner) { largest = (owner, own) }
    }

    mutating func subtract(_ part: OwnedBytes) {
        let rest = total - part.total
        // Sorted, because the order may decide which user counts as the largest.
        for (owner, bytes) in part.byOwner.inOrder { add(-bytes, to: owner) }
        total = rest
    }
}
