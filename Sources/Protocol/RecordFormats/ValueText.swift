import Environment

/// Text for values that JSON has no type for.
package enum ValueText {
    package static func hex(_ bytes: ArraySlice<UInt8>) -> String {
        let digits = Array("0123456789abcdef".utf8)
        var text: [UInt8] = []
        for byte in bytes {
            text.append(digits[Int(byte >> 4)])
            text.append(digits[Int(byte & 15)])
        }
        return String(decoding: text, as: UTF8.self)
    }

    /// - Parameter bytes: exactly 16.
    package static func uuid(_ bytes: ArraySlice<UInt8>) -> String {
        var text = Array(hex(bytes.prefix(16)).utf8)
        for place in [20, 16, 12, 8] { text.insert(UInt8(ascii: "-"), at: min(place, text.count)) }
        return String(decoding: text, as: UTF8.self)
    }

    /// Nil outside the years 1 to 9999.
    static func date(days: Int) -> String? {
        (-719_162...2_932_896).contains(days) ? WallTime(milliseconds: Int64(days) * 86_400_000).day : nil
    }

    /// Nil unless the time is within one day.
    static func time(seconds: Int, nanoseconds: Int) -> String? {
        guard (0..<86400).contains(seconds), (0..<1_000_000_000).contains(nanoseconds) else { return nil }
        return "\(padded(seconds / 3600, 2)):\(padded(seconds / 60 % 60, 2)):\(padded(seconds % 60, 2))\(fraction(nanoseconds))"
    }

    /// ISO 8601 without a zone; nil outside the years 1 to 9999.
    static func timestamp(seconds: Int, nanoseconds: Int) -> String? {
        let (days, rest) = floored(seconds, by: 86400)
        guard let date = date(days: days), let time = time(seconds: rest, nanoseconds: nanoseconds) else { return nil }
        return "\(date)T\(time)"
    }

    /// The fraction of a second with 0, 3, 6 or 9 digits.
    static func fraction(_ nanoseconds: Int) -> String {
        let digits = nanoseconds % 1_000_000 == 0 ? 3 : nanoseconds % 1000 == 0 ? 6 : 9
        return nanoseconds == 0 ? "" : ".\(padded(nanoseconds, 9).prefix(digits))"
    }

    /// Divides so that the remainder is never negative.
    static func floored(_ value: Int, by divisor: Int) -> (Int, Int) {
        let (quotient, remainder) = value.quotientAndRemainder(dividingBy: divisor)
        return remainder < 0 ? (quotient - 1, remainder + divisor) : (quotient, remainder)
    }

    /// The conversion takes quadratic time, so the size is limited. This allows over 300 digits.
    static let decimalBytesMax = 128
    private static let scaleMax = 1000

    /// - Parameter unscaled: an integer in big-endian two's complement.
    static func decimal(_ unscaled: ArraySlice<UInt8>, scale: Int) throws -> String {
        guard unscaled.count <= decimalBytesMax, scale.magnitude <= scaleMax else {
            throw FormatError("a decimal has more than \(decimalBytesMax) bytes, or a scale above \(scaleMax)")
        }
        let isNegative = (unscaled.first ?? 0) >= 0x80
        // Groups of nine digits, lowest first.
        var groups = [0]
        func multiply(by factor: Int, adding addend: Int) {
            var carry = addend
            for index in groups.indices {
                (carry, groups[index]) = (groups[index] * factor + carry).quotientAndRemainder(dividingBy: 1_000_000_000)
            }
            if carry > 0 { groups.append(carry) }
        }
        for byte in unscaled { multiply(by: 256, adding: Int(isNegative ? ~byte : byte)) }
        if isNegative { multiply(by: 1, adding: 1) }
        var digits = "\(groups.removeLast())"
        for group in groups.reversed() { digits += padded(group, 9) }
        let sign = isNegative ? "-" : ""
        guard scale > 0 else { return sign + digits + String(repeating: "0", count: digits == "0" ? 0 : -scale) }
        digits = String(repeating: "0", count: max(0, scale + 1 - digits.utf8.count)) + digits
        return "\(sign)\(digits.dropLast(scale)).\(digits.suffix(scale))"
    }

    private static func padded(_ value: Int, _ width: Int) -> String {
        let digits = String(value)
        return String(repeating: "0", count: max(0, width - digits.utf8.count)) + digits
    }
}
