// How the lists of one CA follow and complete each other (RFC 5280, sections 5.2.3 to 5.2.5).

extension RevocationList: Equatable {
    static func == (left: RevocationList, right: RevocationList) -> Bool { left === right || left.der == right.der }

    /// Whether it has only the changes since a complete list.
    var isDelta: Bool { baseNumber != nil }

    /// For messages.
    var name: String { "the \(isDelta ? "delta " : "")revocation list of \(issuer)" }

    /// For messages.
    var version: String {
        let digits = number.flatMap { $0.count <= 8 ? $0.reduce(UInt64(0)) { $0 << 8 | UInt64($1) } : nil }
        return (digits.map { "number \($0), " } ?? "") + "issued on \(thisUpdate.day)"
    }

    /// Whether both are about the same part of the certificates of a CA with the same name.
    func hasScope(of other: RevocationList) -> Bool { issuer == other.issuer && distributionPoint == other.distributionPoint }

    /// Whether one of the two is meant to replace the other.
    func isOfSeries(of other: RevocationList) -> Bool { hasScopeAndKey(of: other) && isDelta == other.isDelta }

    func isNewer(than other: RevocationList) -> Bool {
        guard let number, let otherNumber = other.number, number != otherNumber else { return thisUpdate > other.thisUpdate }
        return Self.isLess(otherNumber, number)
    }

    /// Whether this is a complete list that the delta adds to.
    func isBase(of delta: RevocationList) -> Bool {
        guard !isDelta, hasScopeAndKey(of: delta), let number, let base = delta.baseNumber else { return false }
        return !Self.isLess(number, base)
    }

    /// Whether this is a complete list that has everything of the delta.
    func includes(delta: RevocationList) -> Bool { isBase(of: delta) && !delta.isNewer(than: self) }

    private func hasScopeAndKey(of other: RevocationList) -> Bool {
        hasScope(of: other) && (keyIdentifier == other.keyIdentifier || keyIdentifier.isEmpty || other.keyIdentifier.isEmpty)
    }

    /// Compares big-endian numbers without leading zeros.
    private static func isLess(_ left: [UInt8], _ right: [UInt8]) -> Bool {
        left.count == right.count ? left.lexicographicallyPrecedes(right) : left.count < right.count
    }
}
