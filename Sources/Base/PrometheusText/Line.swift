import Environment

/// Formats text into preallocated memory, because a metrics page has tens of thousands of numbers.
struct Line {
    /// The maximum bytes of a line after its prefix: two numbers and their separators.
    static let restMax = 64

    private let space: UnsafeMutableRawBufferPointer
    /// Bytes written.
    private(set) var end = 0

    init(_ space: UnsafeMutableRawBufferPointer) { self.space = space }

    mutating func write(_ bytes: [UInt8]) {
        bytes.withUnsafeBytes { UnsafeMutableRawBufferPointer(rebasing: space[end...]).copyMemory(from: $0) }
        end += bytes.count
    }

    mutating func write(_ text: StaticString) {
        UnsafeMutableRawBufferPointer(rebasing: space[end...]).copyMemory(
            from: UnsafeRawBufferPointer(start: text.utf8Start, count: text.utf8CodeUnitCount))
        end += text.utf8CodeUnitCount
    }

    mutating func write(_ number: Int64) {
        if number < 0 { write("-") }
        var digits = 1
        var rest = number.magnitude
        while rest > 9 {
            rest /= 10
            digits += 1
        }
        write(number.magnitude, digits: digits)
    }

    /// Writes `number / 1000` with three decimals, or with none if it is an integer.
    mutating func write(thousandths number: Int64) {
        write(number / 1000)
        let rest = (number % 1000).magnitude
        guard rest > 0 else { return }
        write(".")
        write(rest, digits: 3)
    }

    /// Pads with leading zeros.
    private mutating func write(_ number: UInt64, digits: Int) {
        var rest = number
        for place in (end..<end + digits).reversed() {
            space[place] = UInt8(ascii: "0") + UInt8(truncatingIfNeeded: rest % 10)
            rest /= 10
        }
        end += digits
    }
}
