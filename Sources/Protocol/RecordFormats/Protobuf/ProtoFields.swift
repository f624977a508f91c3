/// The fields of one Protobuf message as they are on the wire, by number.
struct ProtoFields {
    struct Occurrence {
        /// The raw value is the wire type.
        enum Encoding: UInt64 {
            case varint = 0
            case fixed64 = 1
            case delimited = 2
            case fixed32 = 5
        }

        var encoding: Encoding
        var bits: UInt64 = 0
        /// The content of a length-delimited field or of a group.
        var bytes: ArraySlice<UInt8> = []
        /// Its position among the fields of the message.
        var order = 0
    }

    /// What an occurrence counts towards the writer's limit, which thereby bounds memory too.
    private static let occurrenceWork = 16

    private(set) var byNumber: [Int: [Occurrence]] = [:]

    /// - Parameter parts: the occurrences of the message. Protobuf merges several as if they were concatenated.
    init(_ parts: [Occurrence], _ json: inout JSONWriter) throws { try self.init(parts) { try json.charge(Self.occurrenceWork) } }

    /// - Parameter charge: called for each field that is read.
    init(_ parts: [Occurrence], charge: () throws -> Void) throws {
        var order = 0
        for part in parts {
            guard part.encoding == .delimited else { throw FormatError("a message is encoded as a number") }
            var input = PayloadReader(part.bytes)
            while !input.rest.isEmpty {
                let tag = try input.varint()
                var occurrence = try Self.read(tag, &input, depth: 0, charge: charge)
                order += 1
                occurrence.order = order
                byNumber[Int(tag >> 3), default: []].append(occurrence)
            }
        }
    }

    /// The last value of a field; zero or empty if it is absent.
    subscript(number: Int) -> Occurrence { byNumber[number]?.last ?? Occurrence(encoding: .delimited) }

    /// Reads one number of a packed field.
    static func readPacked(_ encoding: Occurrence.Encoding, _ input: inout PayloadReader) throws -> Occurrence {
        Occurrence(
            encoding: encoding, bits: encoding == .varint ? try input.varint() : try input.littleEndian(encoding == .fixed32 ? 4 : 8))
    }

    static func read(_ tag: UInt64, _ input: inout PayloadReader, depth: Int, charge: () throws -> Void) throws -> Occurrence {
        try FormatLimits.check(depth: depth)
        try charge()
        guard tag >> 3 > 0, tag >> 32 == 0 else { throw FormatError("a field has the number \(tag >> 3)") }
        switch tag & 7 {
        case 0: return Occurrence(encoding: .varint, bits: try input.varint())
        case 1: return Occurrence(encoding: .fixed64, bits: try input.littleEndian(8))
        case 5: return Occurrence(encoding: .fixed32, bits: try input.littleEndian(4))
        case 2:
            let count = Int(clamping: try input.varint())
            return Occurrence(encoding: .delimited, bytes: try input.take(count))
        case 3:
            // A group ends with its own number and wire type 4.
            let start = input.rest
            while true {
                let content = start.dropLast(input.rest.count)
                let inner = try input.varint()
                if inner == tag + 1 { return Occurrence(encoding: .delimited, bytes: content) }
                _ = try read(inner, &input, depth: depth + 1, charge: charge)
            }
        default: throw FormatError("field \(tag >> 3) has the wire type \(tag & 7)")
        }
    }
}
