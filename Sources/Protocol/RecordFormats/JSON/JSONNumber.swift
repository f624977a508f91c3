/// An exact decimal number. A `Double` would round 64-bit bounds, and would not find 0.3 a multiple of 0.1.
struct JSONNumber: Comparable, Sendable, CustomStringConvertible {
    private static let textBytesMax = 1000

    let isNegative: Bool
    /// Without zeros at either end, so zero has none.
    private let digits: [UInt8]
    /// The power of ten of the last digit.
    private let exponent: Int
    /// The number of decimal places as it was written.
    let scale: Int
    let description: String

    init?(_ text: String) {
        guard text.utf8.count <= Self.textBytesMax else { return nil }
        let mantissa = text.utf8.prefix { $0 | 0x20 != UInt8(ascii: "e") }
        let powerText = String(decoding: text.utf8.dropFirst(mantissa.count + 1), as: UTF8.self)
        guard let power = mantissa.count == text.utf8.count ? 0 : Int32(powerText) else { return nil }
        let hasSign = mantissa.first == UInt8(ascii: "-")
        var digits = Array(mantissa.dropFirst(hasSign ? 1 : 0))
        let point = digits.firstIndex(of: UInt8(ascii: "."))
        if let point { digits.remove(at: point) }
        guard !digits.isEmpty, digits.allSatisfy({ $0 >= 0x30 && $0 <= 0x39 }) else { return nil }
        scale = digits.count - (point ?? digits.count) - Int(power)
        let zeros = digits.reversed().prefix { $0 == 0x30 }.count
        self.digits = digits.dropLast(zeros).drop { $0 == 0x30 }.map { $0 - 0x30 }
        exponent = zeros == digits.count ? 0 : zeros - scale
        isNegative = hasSign && zeros < digits.count
        description = text
    }

    var isInteger: Bool { exponent >= 0 }
    var isPositive: Bool { !isNegative && !digits.isEmpty }
    /// The same for equal numbers.
    var identity: String { "\(sign)\(digitText)e\(exponent)" }
    private var sign: String { isNegative ? "-" : "" }
    private var digitText: String { digits.isEmpty ? "0" : String(decoding: digits.map { $0 + 0x30 }, as: UTF8.self) }

    /// The digits of the number times 10^`scale`. Nil if that is not an integer, or is too long.
    func digits(scale: Int, countMax: Int) -> [UInt8]? {
        if digits.isEmpty { return [] }
        guard scale.magnitude <= Int32.max, exponent + scale >= 0, digits.count + exponent + scale <= countMax else { return nil }
        return digits + repeatElement(0, count: exponent + scale)
    }

    func integer(scale: Int = 0) -> Int128? {
        digits(scale: scale, countMax: 36)?.reduce(Int128(0)) { $0 * 10 + (isNegative ? -Int128($1) : Int128($1)) }
    }

    func isMultiple(of other: JSONNumber) -> Bool {
        if digits.isEmpty || self == other { return true }
        guard exponent >= other.exponent, let divisor = other.integer(scale: -other.exponent), divisor > 0 else { return false }
        // A divisor of 128 bits has fewer than 128 factors 2 or 5, so further zeros change nothing.
        let dividend = digits + repeatElement(0, count: min(exponent - other.exponent, 128))
        return dividend.reduce(Int128(0)) { ($0 * 10 + Int128($1)) % divisor } == 0
    }

    static func == (one: Self, other: Self) -> Bool {
        one.isNegative == other.isNegative && one.digits == other.digits && one.exponent == other.exponent
    }

    static func < (one: Self, other: Self) -> Bool {
        guard one.isNegative == other.isNegative else { return one.isNegative }
        let (small, large) = one.isNegative ? (other, one) : (one, other)
        guard !small.digits.isEmpty, !large.digits.isEmpty else { return !large.digits.isEmpty }
        guard small.magnitude == large.magnitude else { return small.magnitude < large.magnitude }
        return small.digits.lexicographicallyPrecedes(large.digits)
    }

    /// The power of ten of the first digit.
    private var magnitude: Int { max(digits.count, 1) + exponent - 1 }

    // MARK: - Java's spellings, which are part of canonical text

    /// As `Double.toString` writes it.
    static func javaDoubleText(_ text: String) -> String {
        guard let value = Double(text), value != 0, let number = JSONNumber(value.description) else {
            return Double(text) == 0 ? (text.hasPrefix("-") ? "-0.0" : "0.0") : text
        }
        if (-3..<7).contains(number.magnitude) { return value.description }
        let digits = number.digitText
        return "\(number.sign)\(digits.prefix(1)).\(digits.count > 1 ? digits.dropFirst() : "0")E\(number.magnitude)"
    }

    /// As `BigDecimal.toString` writes it.
    static func javaDecimalText(_ text: String) -> String {
        guard let number = JSONNumber(text) else { return text }
        var digits = number.digitText + String(repeating: "0", count: number.digits.isEmpty ? 0 : number.exponent + number.scale)
        let power = digits.count - 1 - number.scale
        guard number.scale >= 0, power >= -6 else {
            return "\(number.sign)\(digits.prefix(1))\(digits.count > 1 ? "." : "")\(digits.dropFirst())E\(power < 0 ? "" : "+")\(power)"
        }
        digits = String(repeating: "0", count: max(0, -power)) + digits
        return "\(number.sign)\(digits.dropLast(number.scale))\(number.scale > 0 ? "." : "")\(digits.suffix(number.scale))"
    }
}
