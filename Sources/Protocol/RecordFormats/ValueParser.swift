import Foundation

/// Reads what `ValueText` writes. Each function returns nil for text of another form.
enum ValueParser {
    static func uuid(_ text: String) -> [UInt8]? { UUID(uuidString: text).map { withUnsafeBytes(of: $0.uuid) { Array($0) } } }

    static func days(_ text: Substring) -> Int? {
        let parts = text.split(separator: "-").compactMap { UInt16($0).map(Int32.init) }
        guard parts.count == 3 else { return nil }
        var fields = tm()
        fields.tm_year = parts[0] - 1900
        fields.tm_mon = parts[1] - 1
        fields.tm_mday = parts[2]
        let days = timegm(&fields) / 86400
        // timegm takes 31 February for a day in March.
        return ValueText.date(days: days) == String(text) ? days : nil
    }

    /// A time of day in nanoseconds.
    static func time(_ text: Substring) -> Int128? {
        let parts = text.split(separator: ":")
        guard parts.count == 3, let hours = UInt8(parts[0]), let minutes = UInt8(parts[1]), let rest = seconds(parts[2]), hours < 24,
            minutes < 60, (0..<60_000_000_000).contains(rest)
        else { return nil }
        return (Int128(hours) * 60 + Int128(minutes)) * 60_000_000_000 + rest
    }

    /// A decimal number of seconds in nanoseconds.
    static func seconds(_ text: Substring) -> Int128? { JSONNumber(String(text))?.integer(scale: 9) }

    /// Nanoseconds since the epoch.
    static func timestamp(_ text: String, hasZone: Bool) -> Int128? {
        var clock = text.dropFirst(11)
        var offset = Int128(0)
        if hasZone, clock.last == "Z" {
            clock.removeLast()
        } else if hasZone {
            guard let sign = clock.suffix(6).first, "+-".contains(sign), let distance = time(clock.suffix(5) + ":00") else { return nil }
            clock = clock.dropLast(6)
            offset = sign == "-" ? -distance : distance
        }
        guard ["T", " "].contains(text.dropFirst(10).first), let days = days(text.prefix(10)), let time = time(clock) else { return nil }
        return Int128(days) * 86_400_000_000_000 + time - offset
    }

    /// The number times 10^`scale`, in big-endian two's complement. Nil if that is not an integer.
    static func unscaled(_ number: JSONNumber, scale: Int) -> [UInt8]? {
        guard let digits = number.digits(scale: scale, countMax: 2 * ValueText.decimalBytesMax) else { return nil }
        // Lowest first. The highest byte stays free for the sign.
        var bytes = [UInt8](repeating: 0, count: digits.count / 2 + 2)
        for digit in digits {
            var carry = number.isNegative ? -Int(digit) : Int(digit)
            for index in bytes.indices {
                carry += Int(bytes[index]) * 10
                bytes[index] = UInt8(truncatingIfNeeded: carry)
                carry >>= 8
            }
        }
        while bytes.count > 1, bytes.last == (bytes[bytes.count - 2] >= 0x80 ? 0xFF : 0) { bytes.removeLast() }
        return bytes.reversed()
    }

    /// A number, or one of the strings that stand for NaN and the infinities.
    static func real<Real: BinaryFloatingPoint & LosslessStringConvertible>(_ value: JSONValue, as type: Real.Type) -> Real? {
        if let text = value.string { return ["NaN", "Infinity", "-Infinity"].contains(text) ? Real(text) : nil }
        return value.literal.flatMap { Real($0) }.flatMap { $0.isFinite ? $0 : nil }
    }
}
