import KafkaProtocol

/// Bytes in total and by the user that they are charged to.
struct OwnedBytes {
    private(set) var total = 0
    private(set) var byOwner = NameTable<Int>()

    /// The bytes of the user that has the most. It visits every user, so it is only for reports.
    var largest: Int { byOwner.unordered.max() ?? 0 }

    func usage(of owner: String?) -> (own: Int, total: Int) { (owner.flatMap { byOwner[$0] } ?? 0, total) }

    /// - Parameter owner: nil if the bytes are charged to no user.
    mutating func add(_ change: Int, to owner: String?) {
        total += change
        guard let owner else { return }
        let own = byOwner[owner, default: 0] + change
        byOwner[owner] = own == 0 ? nil : own
    }

    mutating func subtract(_ part: OwnedBytes) {
        let rest = total - part.total
        for (owner, bytes) in part.byOwner.inOrder { add(-bytes, to: owner) }
        total = rest
    }
}
