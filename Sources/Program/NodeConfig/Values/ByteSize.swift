import ClusterHealth

/// A number of bytes as people write it: `65536`, `64KiB`, `128MiB`, `2GiB`.
package struct ByteSize: Hashable, CustomStringConvertible {
    private static let units = [("TiB", 1 << 40), ("GiB", 1 << 30), ("MiB", 1 << 20), ("KiB", 1 << 10)]

    package var bytes: Int

    init(bytes: Int) { self.bytes = bytes }

    /// Nil for any other text, for 0, and for a size that overflows `Int`.
    package init?(_ text: String) {
        let unit = Self.units.first { text.hasSuffix($0.0) }
        guard let count = Int(unit == nil ? text[...] : text.dropLast(3)), count >= 1 else { return nil }
        let (bytes, overflow) = count.multipliedReportingOverflow(by: unit?.1 ?? 1)
        guard !overflow else { return nil }
        self.bytes = bytes
    }

    /// An approximate size for display: `900 B`, `1.2 MiB`.
    package static func rounded(_ bytes: Int64) -> String { roundedSize(bytes) }

    /// The exact size, in the largest unit that divides it.
    package var description: String {
        guard bytes > 0, let unit = Self.units.first(where: { bytes % $0.1 == 0 }) else { return "\(bytes)" }
        return "\(bytes / unit.1)\(unit.0)"
    }
}
